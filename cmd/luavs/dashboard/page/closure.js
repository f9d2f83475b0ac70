// Closing and reopening a whole virtual server.
"use strict";

// closureStory says who has closed the virtual server of a row, until when, and what its clients get.
const closureStory = (r) => r.closure && story("maintenance", `It is ${r.closure}.`);

// closureButton is for a row, or for the open virtual server. A monitor has no clients, so it cannot be closed.
function closureButton(cls, { name, service, monitor, closure }, label = closure ? "Reopen" : "Close") {
  return !monitor && el("button",
    { class: cls, type: "button", "data-action": "askClosure", "data-label": label, "data-service": service, "aria-label": `${label} ${name}` }, `${label}…`);
}

// Each command for a virtual server has its verb, and what its dialog says before the forecast.
const CLOSURE_COMMANDS = {
  Close: { verb: "close", intro: "All its real servers go into maintenance, also those that join later." },
  Extend: { verb: "close", intro: "The new duration counts from now." },
  Reopen: { verb: "reopen", intro: "Each server returns to rotation once its checks pass, unless it has a drain or maintenance of its own." },
};

function askClosure(label, service) {
  const pool = poolOf(drawn.view, service), { verb, intro } = CLOSURE_COMMANDS[label];
  const values = () => {
    const isOpened = frame.view.service?.service === service; // The overview has only a note on the closure.
    const { why = "", expires } = (isOpened && frame.view.service.closure) || pool.closure;
    return { why, lasts: expires ? remaining(expires) : "" };
  };
  openDialog({
    fields: verb === "close" && [
      durationField("lasts", "Reopen after (without this, it raises an alert after an hour)", "for example, 2h"),
      deadlineField(),
    ],
    describe: (inputs) => ({
      order: { do: verb, service, ...durationsIn(inputs) },
      values: label === "Extend" ? values() : {},
      heading: [el("h2", "", label === "Extend" ? "Extend the closure of " : `${label} `, named(pool.name)), el("p", "", intro)],
      label: label === "Extend" ? "Extend the closure" : `${label} ${pool.name}`,
    }),
  });
}
