// SPDX-License-Identifier: Apache-2.0
// Warnings and notes, worded as the commands print them.

import { h, time } from "./dom.js";

/**
 * @param {import("./keyed-list.js").Row} diagnostic
 * @returns {HTMLElement}
 */
export function diagnosticNotice({ code, severity, subject, problem, remedy, last_at: lastAt }) {
  const advice = /^[A-Z]/.test(remedy) ? `. ${remedy}` : remedy && ` (${remedy})`;
  return h(
    "p",
    { className: "notice slim diagnostic", "data-code": code },
    h("strong", {}, `${severity}: [${code}] `),
    `${subject && `${subject}: `}${problem}${advice}`,
    ...(lastAt ? [" · ", time(lastAt)] : []),
  );
}
