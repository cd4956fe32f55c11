"""Draws the ratios as an SVG: a bar for each row, from the peer's rate, on a logarithmic axis."""

import html
import math

from .results import Ratio, Results
from .system import BOREALIS, GALERA, POSTGRES
from .tables import measured_rows, multiple, number

WIDTH, TOP, LINE, GROUP_GAP, BOTTOM = 920, 112, 25, 9, 44
MARGIN, PLOT_LEFT, PLOT_RIGHT = 24, 300, 676
RATIO_RIGHT, OURS_RIGHT, PEER_RIGHT = 745, 824, 896
INK, MUTED, GRID, PAPER = "#1f2933", "#616e7c", "#e4e7eb", "#ffffff"
# These stay distinct for readers with a red-green deficiency.
FASTER, SLOWER, AGAINST_GALERA = "#1b8a7a", "#e0913a", "#7b6fc4"


def text(
    x: float, y: float, words: str, fill: str = INK, anchor: str = "start", **font: int
) -> str:
    """`font` takes `size` and `weight`."""
    style = "".join(f' font-{name}="{value}"' for name, value in font.items())
    place = f'x="{x:.1f}" y="{y:.1f}" text-anchor="{anchor}"'
    return f'<text {place} fill="{fill}"{style}>{html.escape(words)}</text>'


def line(x1: float, y1: float, x2: float, y2: float, stroke: str, width: float = 1) -> str:
    path = f"M{x1:.1f} {y1:.1f}L{x2:.1f} {y2:.1f}"
    return f'<path d="{path}" stroke="{stroke}" stroke-width="{width}"/>'


def bar(left: float, right: float, y: float, fill: str) -> str:
    size = f'width="{max(right - left, 1.5):.1f}" height="15"'
    return f'<rect x="{left:.1f}" y="{y - 7.5:.1f}" {size} rx="2" fill="{fill}"/>'


class Axis:
    """Spans whole powers of two."""

    def __init__(self, values: list[float]) -> None:
        self.low = math.floor(math.log2(min([0.5, *values])))
        self.high = math.ceil(math.log2(max([2.0, *values])))

    def x(self, ratio: float) -> float:
        share = (math.log2(ratio) - self.low) / (self.high - self.low)
        return PLOT_LEFT + share * (PLOT_RIGHT - PLOT_LEFT)

    def draw(self, bottom: float) -> list[str]:
        parts = []
        for power in range(self.low, self.high + 1):
            x = self.x(2**power)
            label = f"{2**power}×" if power >= 0 else f"1/{2**-power}"
            parts.append(line(x, TOP - 14, x, bottom, GRID))
            parts.append(text(x, bottom + 17, label, MUTED if power else INK, "middle", size=12))
        return parts


def heading() -> list[str]:
    parts = [
        text(
            MARGIN, 36, "Throughput relative to PostgreSQL with two standbys", size=19, weight=600
        ),
        text(RATIO_RIGHT, TOP - 20, "ratio", MUTED, "end", size=12),
        text(OURS_RIGHT, TOP - 20, "Borealis/s", MUTED, "end", size=12),
        text(PEER_RIGHT, TOP - 20, "peer/s", MUTED, "end", size=12),
    ]
    keys = {
        MARGIN: ("Borealis is faster", bar(MARGIN, MARGIN + 16, 60, FASTER)),
        170: ("Borealis is slower", bar(170, 186, 60, SLOWER)),
        320: ("relative to Galera", bar(320, 336, 60, AGAINST_GALERA)),
        470: ("range of the rounds", line(470, 60, 486, 60, INK, 1.2)),
    }
    for x, (words, sample) in keys.items():
        parts += [sample, text(x + 22, 64, words, MUTED, size=12)]
    return parts


def ratio_marks(axis: Axis, y: float, ratio: Ratio | None, peer: str) -> list[str]:
    if not ratio:
        return [text(RATIO_RIGHT, y + 4.5, "-", MUTED, "end")]
    fill = AGAINST_GALERA if peer == GALERA else FASTER if ratio.median >= 1 else SLOWER
    left, right = sorted((axis.x(1), axis.x(ratio.median)))
    return [
        bar(left, right, y, fill),
        line(axis.x(ratio.least), y, axis.x(ratio.most), y, INK, 1.2),
        text(RATIO_RIGHT, y + 4.5, multiple(ratio.median) + "×", INK, "end", weight=600),
    ]


def draw(results: Results) -> str:
    entries = [
        (row, peer, results.ratio(row.name, BOREALIS, peer))
        for row in measured_rows(results)
        for peer in row.peers
    ]
    axis = Axis([end for *_, ratio in entries if ratio for end in (ratio.least, ratio.most)])
    parts, y, previous = [], TOP - LINE, None
    for row, peer, ratio in entries:
        y += LINE + (GROUP_GAP if previous not in (None, row.workload.data) else 0)
        previous = row.workload.data
        if peer == POSTGRES:
            parts.append(text(MARGIN, y + 4.5, row.title))
        else:
            parts.append(text(MARGIN + 16, y + 4.5, f"against {peer}", MUTED))
        parts += ratio_marks(axis, y, ratio, peer)
        for right, system in (OURS_RIGHT, BOREALIS), (PEER_RIGHT, peer):
            parts.append(text(right, y + 4.5, number(results.rate(row.name, system)), MUTED, "end"))
    bottom, height = y + 14, y + BOTTOM
    return "\n".join(
        [
            f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" role="img" '
            f'width="{WIDTH}" height="{height}" font-size="13" '
            'font-family="system-ui, Helvetica, Arial, sans-serif">',
            "<title>Throughput of Borealis as a multiple of its peers'</title>",
            f'<rect width="{WIDTH}" height="{height}" rx="8" fill="{PAPER}"/>',
            *heading(),
            *axis.draw(bottom),
            *parts,
            line(axis.x(1), TOP - 14, axis.x(1), bottom, INK, 1.2),
            text(axis.x(1), TOP - 20, "equal", INK, "middle", size=12),
            "</svg>\n",
        ]
    )
