// SPDX-License-Identifier: Apache-2.0
// The form of "Try it": what to send, and how.

import { actionField } from "./action-field.js";
import { debounce, h, notify } from "./dom.js";
import { icon } from "./icons.js";
import { judge, presets } from "./requests.js";
import { texts } from "./texts.js";

const words = texts.send;
const usual = ["inproc", "http", "rpc", "grpc", "amqp"]; // of the contract; the broker may have more, and may lack some
const presetIcons = { log: "log", mail: "mail", auth: "person", grpc: "bolt", broker: "broker", other: "plus" };

// These outlive the view, as long as the page is open: a look elsewhere loses nothing.
/** @type {Record<string, string>} */
const drafts = {};
const chosen = { preset: "log", via: "", ack: "" };

/** @typedef {{preset: string, action: string, payload: string, via: string, ack: string, key: string}} Choice */

/**
 * Radio buttons, each [value, what it shows].
 * @param {"preset" | "via" | "ack"} name
 * @param {[string, ...unknown[]][]} options
 * @param {() => void} changed
 * @param {{className?: string, form?: string}} [more]
 */
function choices(name, options, changed, { className = "choices even", form } = {}) {
  return h(
    "div",
    { className },
    ...options.map(([value, ...content]) => {
      const input = h("input", {
        type: "radio",
        name,
        value,
        checked: chosen[name] === value,
        onchange: () => ((chosen[name] = value), changed()),
      });
      if (form) input.setAttribute("form", form);
      return h("label", {}, input, h("span", {}, ...content));
    }),
  );
}

/**
 * @param {string} legend
 * @param {unknown[]} content
 */
const group = (legend, ...content) => h("fieldset", {}, h("legend", {}, legend), ...content);

/** randomUUID wants a secure context, which plain http to another machine is not. */
const newKey = () =>
  Array.from(crypto.getRandomValues(new Uint8Array(12)), (byte) => byte.toString(16).padStart(2, "0")).join("");

/**
 * @param {{changed: () => void, submit: (choice: Choice) => void}} listeners `changed` is called at each change, `submit` with what can be sent
 */
export function sendForm({ changed, submit }) {
  const payload = h("textarea", {
    id: "payload",
    rows: 6,
    spellcheck: false,
    autocapitalize: "off",
    autocomplete: "off",
    "aria-describedby": "payload-state",
  });
  const state = h("p", { className: "hint", id: "payload-state", role: "status" });
  const key = h("input", {
    id: "key",
    type: "text",
    maxLength: 200,
    spellcheck: false,
    autocapitalize: "off",
    autocomplete: "off",
    placeholder: words.keyHint,
  });
  const hint = h("p", { className: "hint", id: "preset-hint" });
  const button = h("button", { className: "button primary", id: "send", type: "submit" }, words.send);
  const changedSoon = debounce(150, changed);
  const action = actionField(changedSoon);
  const preset = () => presets[chosen.preset];

  /** @param {string[]} vias */
  const viaChoices = (vias) =>
    choices(
      "via",
      vias.map((via) => [via, via || "auto"]),
      changed,
    );
  const vias = viaChoices(["", ...usual]);
  const viaSet = group(words.via, vias);
  const ackSet = group(words.ack, choices("ack", Object.entries(words.acks), changed));

  /** @returns {boolean} whether the payload can be sent */
  function showJudgement() {
    const { error, warning } = judge(preset(), payload.value);
    payload.setAttribute("aria-invalid", String(Boolean(error)));
    state.dataset.tone = error ? "bad" : warning ? "warn" : "good";
    notify(state, error ?? warning ?? words.valid);
    return !error;
  }

  function showPreset() {
    payload.value = drafts[chosen.preset] ?? preset().example;
    hint.textContent = words.hints[chosen.preset];
    action.element.hidden = chosen.preset !== "other";
    viaSet.disabled = ackSet.disabled = Boolean(preset().direct);
    showJudgement();
    changed();
  }

  /** @returns {Choice} */
  const choice = () => ({
    preset: chosen.preset,
    action: preset().action ?? (chosen.preset === "other" ? action.input.value.trim() : ""),
    payload: payload.value,
    via: preset().direct ? "" : chosen.via,
    ack: preset().direct ? "" : chosen.ack,
    key: key.value.trim(),
  });

  function trySubmit() {
    if (button.disabled) return;
    if (chosen.preset === "other" && !action.input.value.trim()) {
      notify(state, words.actionMissing);
      action.input.focus();
    } else if (showJudgement()) {
      submit(choice());
    } else {
      payload.focus();
    }
  }

  // Above the form, yet a part of it.
  const tiles = Object.entries(presetIcons).map((
    [name, picture],
  ) => /** @type {[string, ...unknown[]]} */ ([name, icon(picture), words.presets[name]]));
  const what = h(
    "fieldset",
    { className: "presets" },
    h("legend", { className: "visually-hidden" }, words.preset),
    choices("preset", tiles, showPreset, { className: "choices tiles", form: "send-form" }),
  );

  const example = h("button", { type: "button", className: "button bare small", id: "payload-reset" }, words.example);
  example.addEventListener("click", () => (delete drafts[chosen.preset], showPreset()));
  const fresh = h("button", { type: "button", className: "button ghost", id: "key-new" }, words.newKey);
  fresh.addEventListener("click", () => ((key.value = newKey()), changed()));

  const form = h(
    "form",
    { className: "card send-form", id: "send-form", noValidate: true, "aria-label": words.label },
    hint,
    action.element,
    h(
      "div",
      { className: "field" },
      h("div", { className: "field-head" }, h("label", { htmlFor: "payload" }, words.payload), example),
      payload,
      state,
    ),
    viaSet,
    ackSet,
    h(
      "div",
      { className: "field" },
      h("label", { htmlFor: "key" }, words.key, " ", h("span", { className: "optional" }, words.optional)),
      h("div", { className: "row" }, key, fresh),
    ),
    h(
      "div",
      { className: "row submit" },
      button,
      h("span", { className: "hint" }, h("kbd", {}, "Ctrl"), " + ", h("kbd", {}, "Enter")),
    ),
  );

  payload.addEventListener("input", () => {
    drafts[chosen.preset] = payload.value;
    showJudgement();
    changedSoon();
  });
  key.addEventListener("input", changedSoon);
  form.addEventListener("submit", (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    trySubmit();
  });
  form.addEventListener("keydown", (/** @type {KeyboardEvent} */ event) => {
    if (event.key !== "Enter" || !(event.ctrlKey || event.metaKey)) return;
    event.preventDefault();
    trySubmit();
  });
  showPreset();

  return {
    what,
    form,
    choice,
    /**
     * @param {{action: string, ways: {via: string}[]}[] | undefined} rows what the broker has; undefined where it does not say
     */
    offer(rows) {
      action.offer(rows?.map((row) => row.action));
      const more = new Set(
        rows?.flatMap(({ ways }) => ways.map(({ via }) => via)).filter((via) => !usual.includes(via)),
      );
      vias.append(...viaChoices([...more]).children);
    },
    /** @param {boolean} yes */
    busy(yes) {
      button.disabled = yes;
      button.textContent = yes ? words.sending : words.send;
    },
  };
}
