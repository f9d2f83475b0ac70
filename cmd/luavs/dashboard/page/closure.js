// Closing and reopening a whole virtual server.
"use strict";

// closureStory says who has closed the virtual server of a row, until when, and what its clients get.
const closureStory = (r) => r.closure && story("maintenance", `It is ${r.closure}.`);

// closureButton is for a row, or for the open virtual server. A monitor has no clients, so it cannot be closed.
function closureButton(cls, { name, service, monitor, closure }) {
  const label = closure ? "Reopen" : "Close";
  return !monitor && el("button",
    { class: cls, type: "button", "data-action": "askClosure", "data-service": service, "aria-label": `${label} ${name}` }, `${label}…`);
}

// askClosure opens the dialog that reopens a virtual server if it is closed, and otherwise the one that closes it.
function askClosure(service) {
  const pool = poolOf(frame.view, service), { closure } = frame.view.details ?? pool;
  const [verb, label] = closure ? ["reopen", "Reopen"] : ["close", "Close"];
  const intro = closure
    ? [`It is ${closure}.`, "Each server returns to rotation once its checks pass, unless it has a drain or maintenance of its own."]
    : ["All its real servers go into maintenance, also those that join later."];
  openDialog({
    fields: !closure && [durationField("lasts", "Reopen after (without this, it raises an alert after an hour)", "2h"), deadlineField()],
    describe: ({ lasts, deadline }) => ({
      order: { do: verb, service, for: lasts?.value, deadline: deadline?.value },
      heading: [el("h2", "", `${label} `, named(pool.name)), intro.map((text) => el("p", "", text))],
      label: `${label} ${pool.name}`,
    }),
  });
}
