// SPDX-License-Identifier: Apache-2.0
// The page's icons, as lines on a field of 24 by 24. They only accompany words, so a screen reader skips them.

const lines = {
  send: "M20.5 3.5 3.5 10.2l7 3.3 3.3 7zM20.5 3.5l-10 10",
  flows: "M3.5 12h6c3 0 2-6 5-6h6M9.5 12c3 0 2 6 5 6h6M18 3.5 20.5 6 18 8.5M18 15.5l2.5 2.5-2.5 2.5",
  arrow: "M4 12h16M14 6l6 6-6 6",
  log: "M4.5 6h15M4.5 12h15M4.5 18h9",
  mail: "M5 5.5h14A1.5 1.5 0 0 1 20.5 7v10a1.5 1.5 0 0 1-1.5 1.5H5A1.5 1.5 0 0 1 3.5 17V7A1.5 1.5 0 0 1 5 5.5zM4 7l8 6 8-6",
  failed: "M12 4 2.8 19.5h18.4zM12 10v4.5M12 17v.1",
  system: "M3 12h4l2.5-7 5 14 2.5-7h4",
  lab: "M9 3.5h6M10 3.5v6L4.8 18.3A1.5 1.5 0 0 0 6 20.5h12a1.5 1.5 0 0 0 1.2-2.2L14 9.5v-6M7.5 14.5h9",
  api: "M9 5.5 3 12l6 6.5M15 5.5 21 12l-6 6.5",
  users: "M9 11a3.5 3.5 0 1 0 0-7 3.5 3.5 0 0 0 0 7zM2.5 20c.6-3.6 3-5.5 6.5-5.5s5.9 1.9 6.5 5.5M16 4.3a3.5 3.5 0 0 1 0 6.4M18 14.9c2 .7 3.1 2.4 3.5 5.1",
  more: "M5 12h.1M12 12h.1M19 12h.1",
  auto: "M12 3.5a8.5 8.5 0 1 0 0 17zM12 3.5a8.5 8.5 0 0 1 0 17",
  light: "M12 16a4 4 0 1 0 0-8 4 4 0 0 0 0 8zM12 2.5v2M12 19.5v2M2.5 12h2M19.5 12h2M5.3 5.3l1.4 1.4M17.3 17.3l1.4 1.4M18.7 5.3l-1.4 1.4M6.7 17.3l-1.4 1.4",
  dark: "M20 14.5A8.5 8.5 0 1 1 9.5 4a7 7 0 0 0 10.5 10.5z",
  person: "M12 11.5a4 4 0 1 0 0-8 4 4 0 0 0 0 8zM4 20.5c.8-4 3.6-6 8-6s7.2 2 8 6",
  bolt: "M13 3.5 5.5 13.5H12l-1 7 7.5-10H12z",
  attachment: "M19.5 11.5l-7.8 7.8a4.6 4.6 0 0 1-6.5-6.5l8.2-8.2a3 3 0 0 1 4.3 4.3l-8 8a1.5 1.5 0 0 1-2.1-2.1l7.2-7.2",
  plus: "M12 5v14M5 12h14",
  close: "M6 6l12 12M18 6 6 18",
  pause: "M8.5 5.5v13M15.5 5.5v13",
  play: "M7.5 5v14l11-7z",
  copy: "M9 8.5h10.5v12H9zM15 8.5v-5H4.5v12H9",
  refresh: "M19.5 12a7.5 7.5 0 1 1-2.2-5.3L20 9.4M20 4v5.4h-5.4",
  check: "M5 12.5l4.5 4.5L19 7.5",
  broker: "M12 8.5v7M12 8.5a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5zM6 20.5a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5zM18 20.5a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5zM6 15.5c0-3 6-2 6-5M18 15.5c0-3-6-2-6-5",
  queue: "M3.5 8h5v8h-5zM9.5 8h5v8h-5zM15.5 8h5v8h-5z",
  listener: "M4.5 13v-1a7.5 7.5 0 0 1 15 0v1M4.5 13h3v6h-1.5a1.5 1.5 0 0 1-1.5-1.5zM19.5 13h-3v6H18a1.5 1.5 0 0 0 1.5-1.5z",
  service: "M4 4.5h16v6H4zM4 13.5h16v6H4zM7.5 7.5h.1M7.5 16.5h.1",
  store: "M4.5 6.5c0-1.7 3.4-3 7.5-3s7.5 1.3 7.5 3-3.4 3-7.5 3-7.5-1.3-7.5-3zM4.5 6.5v11c0 1.7 3.4 3 7.5 3s7.5-1.3 7.5-3v-11M4.5 12c0 1.7 3.4 3 7.5 3s7.5-1.3 7.5-3",
};

export function icon(name) {
  const svg = document.createElementNS("http://www.w3.org/2000/svg", "svg");
  svg.setAttribute("viewBox", "0 0 24 24");
  svg.setAttribute("class", "icon");
  svg.setAttribute("aria-hidden", "true");
  const path = document.createElementNS(svg.namespaceURI, "path");
  path.setAttribute("d", lines[name]);
  svg.append(path);
  return svg;
}
