// The secret of the access key. It ends with its tab, unless it lasts for days.
"use strict";

const secret = () => sessionStorage.getItem("key") ?? localStorage.getItem("key");

// There is no cookie, because browsers send those to every port of a host.
const request = (path, more) => fetch(path, { headers: { Authorization: `Bearer ${secret()}`, "Content-Type": "application/json" }, ...more });

// A link that is opened in a new tab gets the key from a tab that is still open, so no storage has to outlast the tabs.
// Only pages of this origin, which includes the port, can hear the channel.
const otherTabs = new BroadcastChannel("key");

// A screen on a wall keeps its own key while that works, so that it never acts in the name of an operator.
const needsKey = () => locked && !sessionStorage.getItem("key");

function borrowKey() {
  if (needsKey()) otherTabs.postMessage({ isWanted: true });
}

otherTabs.onmessage = ({ data: { isWanted, key } }) => {
  const own = sessionStorage.getItem("key");
  if (isWanted && own && !locked) otherTabs.postMessage({ key: own });
  if (!key || !needsKey()) return;
  sessionStorage.setItem("key", key);
  locked = false;
  reconnect();
};
