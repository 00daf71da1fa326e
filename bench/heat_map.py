# SPDX-License-Identifier: Apache-2.0
"""The ratios of the matrix as a grid, with a row for each source and a column for each destination."""

import html
import math
import re

LEFT, TOP, CELL_WIDTH, CELL_HEIGHT = 110, 50, 84, 30
FASTER, SLOWER = "#2a6fb0", "#c96a1b"
MAX_OPACITY, DOUBLINGS_AT_MAX = 0.7, 2

Route = tuple[str, str]


def ratios_in(markdown: str) -> dict[Route, float]:
    """Of the plain routes, whose source is a destination too."""
    found = re.findall(r"^\| (.+?) → (.+?) +\|.*?\| +([\d.]+) × ", markdown, re.MULTILINE)
    targets = {target for _, target, _ in found}
    return {(source, target): float(ratio) for source, target, ratio in found if source in targets}


def label(x: float, y: float, text: str, attributes: str = 'text-anchor="middle"') -> str:
    return f'<text x="{x:g}" y="{y:g}" {attributes}>{html.escape(text)}</text>'


def cell(left: int, top: int, ratio: float) -> str:
    opacity = MAX_OPACITY * min(abs(math.log2(ratio)) / DOUBLINGS_AT_MAX, 1)
    colour = FASTER if ratio >= 1 else SLOWER
    return (
        f'<rect x="{left}" y="{top}" width="{CELL_WIDTH}" height="{CELL_HEIGHT}" fill="{colour}" '
        f'fill-opacity="{opacity:.2f}" stroke="#ddd"/>' + label(left + CELL_WIDTH / 2, top + 19, f"{ratio:.2f} ×")
    )


def draw(ratios: dict[Route, float]) -> str:
    ends = list(dict.fromkeys(source for source, _ in ratios))
    lefts = {end: LEFT + number * CELL_WIDTH for number, end in enumerate(ends)}
    tops = {end: TOP + number * CELL_HEIGHT for number, end in enumerate(ends)}
    width, height = LEFT + len(ends) * CELL_WIDTH + 10, TOP + len(ends) * CELL_HEIGHT + 10
    lines = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" '
        'font-family="sans-serif" font-size="12">',
        '<rect width="100%" height="100%" fill="white"/>',
        label(LEFT - 10, TOP - 8, "from", 'text-anchor="end" font-weight="bold"'),
        label((LEFT + width) / 2, 20, "to", 'text-anchor="middle" font-weight="bold"'),
        *(label(left + CELL_WIDTH / 2, TOP - 8, end) for end, left in lefts.items()),
        *(label(LEFT - 10, top + 19, end, 'text-anchor="end"') for end, top in tops.items()),
        *(cell(lefts[target], tops[source], ratio) for (source, target), ratio in ratios.items()),
        "</svg>\n",
    ]
    return "\n".join(lines)
