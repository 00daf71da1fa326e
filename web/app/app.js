// SPDX-License-Identifier: Apache-2.0
// Puts the frame of the page together; what it shows are the views (router.js).

import { token } from "./api.js";
import { startBar } from "./bar.js";
import { byId } from "./dom.js";
import { reopen, startRouter, viewNames } from "./router.js";
import { session } from "./session.js";
import { startSignIn } from "./sign-in.js";
import { dropRepeatedClicks } from "./single-click.js";
import { texts } from "./texts.js";

dropRepeatedClicks();
const signIn = startSignIn(byId("above"));
const bar = startBar(byId("bar"), { names: viewNames, trouble: byId("trouble"), signIn: signIn.open });
startRouter(byId("view"), (name) => {
  signIn.close();  // the next view may need nobody
  bar.opened(name);
});

byId("skip").textContent = texts.shell.skip;
byId("skip").addEventListener("click", (event) => {
  event.preventDefault();  // the address is the view's
  byId("view").focus();
});

// Another reader may see other things: the view starts anew.
let reader = token();
document.addEventListener("session-changed", () => {
  if (reader === token()) return;
  reader = token();
  reopen();
});
session.restore();
