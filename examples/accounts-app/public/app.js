// SPDX-License-Identifier: Apache-2.0
const SERVER = document.querySelector("meta[name=flexiconnect]")?.getAttribute("content") ?? "";
/** @type {typeof import("../../../web/client/client.js")} */
const { Client } = await import(`${SERVER}/account/client.js`);
const client = new Client(SERVER);

/** @typedef {import("../../../web/client/client.js").SecondFactor} SecondFactor */
/** @typedef {(secondFactor?: SecondFactor) => Promise<any>} Step */

/** @param {string} id */
const element = (id) => /** @type {HTMLInputElement} */ (document.getElementById(id));

/** @type {{step: Step, offer?: {totp_secret: string, url: string}} | null} The step that waits for a code. */
let waiting = null;
let isLoggingInAgain = false;
/** @type {{userId: unknown, codes: string[]} | null} They are shown until their user dismisses them or logs out. */
let recovery = null;
let isBusy = false;

/** @type {Record<string, (provider: string) => Promise<any> | void>} */
const BUTTONS = {
  "log-in": () => {
    const email = element("email").value, password = element("password").value;
    return withCode((secondFactor) => client.logIn(email, password, secondFactor));
  },
  "log-in-with": (provider) => client.startProvider(provider, { fresh: isLoggingInAgain }),
  "send-code": () => {
    if (waiting) return withCode(waiting.step, { otp: element("otp").value, totp_secret: waiting.offer?.totp_secret });
  },
  "cancel": () => void (waiting = null),
  "saved-codes": () => void (recovery = null),
  "sign-up": () => client.signUp(element("email").value),
  "forgot-password": () => client.forgotPassword(element("email").value),
  "save": () => client.changeNames({ first_name: element("first-name").value }),
  "log-out": () => client.logOut(),
  "log-out-everywhere": () => client.logOutEverywhere(),
  "refund": () => client.call("refunds", { order: 17 }).then(() => ({ message: "refund issued" })),
  "link": (provider) => client.startProvider(provider, { link: true }),
  "add-totp": async () => {
    const offer = await client.startTotp();
    /** @type {Step} */
    const step = async (code) => ({ recovery_codes: await client.confirmTotp(offer.totp_secret, code?.otp ?? "") });
    waiting = { step, offer };
  },
  "delete": () => confirm("Delete your account permanently?") ? client.deleteAccount() : undefined,
};

/**
 * Runs a step, and asks for a code if the server wants one.
 * @param {Step} step
 * @param {SecondFactor} [secondFactor]
 */
async function withCode(step, secondFactor) {
  try {
    const result = await step(secondFactor);
    waiting = null;
    isLoggingInAgain = false;
    if (result?.recovery_codes) recovery = { userId: client.user?.id, codes: result.recovery_codes };
    return result === "linked" ? { message: "provider linked" } : undefined;
  } catch (error) {
    if (error.code !== "otp_required" && error.code !== "totp_enrolment_required") throw error;
    waiting = { step, offer: error.data };
  }
}

/** @param {() => Promise<any> | void} work */
async function run(work) {
  isBusy = true;
  element("message").textContent = "";
  try {
    element("message").textContent = (await work())?.message ?? "";
  } catch (error) {
    if (error.code === "fresh_login_required") [waiting, isLoggingInAgain] = [null, true];
    if (error.code === "login_required") waiting = null;
    element("message").textContent = error.code === "fresh_login_required" ? "Log in again first." : error.message;
  }
  element("password").value = element("otp").value = "";
  isBusy = false;
  await show();
}

async function show() {
  const user = await client.me().catch((error) => {
    if (error.code !== "login_required") element("message").textContent = error.message;
    return client.user; // an outage is no logout
  });
  if (recovery?.userId !== client.user?.id) recovery = null;
  element("recovery").hidden = !recovery;
  element("recovery-codes").textContent = recovery ? `Save these recovery codes:\n${recovery.codes.join("\n")}` : "";
  element("second-factor").hidden = !waiting;
  element("visitor").hidden = Boolean(waiting || (user && !isLoggingInAgain));
  element("member").hidden = Boolean(waiting || !user);
  element("offer").hidden = !waiting?.offer;
  element("secret").textContent = waiting?.offer?.totp_secret ?? "";
  element("secret").setAttribute("href", waiting?.offer?.url ?? "");
  element("greeting").textContent = user ? `Hello, ${user.first_name ?? user.email}` : "";
  element("first-name").value = user?.first_name ?? "";
}

/**
 * @param {string} name
 * @param {string} provider
 * @param {string} text
 */
function providerButton(name, provider, text) {
  const properties = { id: `${name}-${provider}`, name, value: provider, textContent: text, formNoValidate: true };
  return Object.assign(document.createElement("button"), properties);
}

// The first click of a double click may show another form, whose button the second would press.
document.addEventListener("click", (event) => event.detail > 1 && event.preventDefault());
document.addEventListener("keydown", (event) => event.repeat && event.key === "Enter" && event.preventDefault());
document.addEventListener("submit", (event) => {
  event.preventDefault();
  if (isBusy) return;
  if (event.target === element("member")) isLoggingInAgain = false;
  const button = /** @type {HTMLButtonElement} */ (event.submitter);
  run(() => BUTTONS[button.name || button.id](button.value));
});

await run(async () => {
  for (const { name } of await client.providers()) {
    element("log-in-providers").append(providerButton("log-in-with", name, `Log in with ${name}`));
    element("link-providers").append(providerButton("link", name, `Link ${name}`));
  }
  return withCode((secondFactor) => client.finishProvider(secondFactor));
});
let shownId = client.user?.id;
client.onChange((user) => {
  if (user?.id === shownId) return;
  shownId = user?.id;
  if (!isBusy) [waiting, isLoggingInAgain] = [null, false]; // another tab has logged in or out
  show();
});
