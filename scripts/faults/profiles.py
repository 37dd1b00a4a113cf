"""Describes the links between machines, in a text such as `regions`, `rtt=100,mbit=50` or `regions,loss=1`.

    rtt=MS          the round trip between any two machines
    rtt=MS/MS/MS    the round trips between sites 0 and 1, 0 and 2, and 1 and 2; machine N is at site N modulo 3
    jitter=MS       a packet arrives up to this much earlier or later
    reorder=1       packets may overtake each other within their jitter
    loss=PERCENT
    duplicate=PERCENT
    mbit=RATE       the bandwidth of each link in each direction, in Mbit/s
    only=N          all of this applies only to the links of machine N

A later part overrides an earlier one. An empty text means no distance.
"""

from dataclasses import dataclass

PRESETS = {
    "regions": "rtt=70/100/150,jitter=1",
    "far": "rtt=300,jitter=5",
    "lossy": "rtt=70/100/150,jitter=10,loss=1",
    "narrow": "rtt=50,jitter=1,mbit=5",
}


@dataclass(frozen=True)
class Profile:
    rtt: tuple[float, ...] = (0,)
    jitter: float = 0
    reorder: float = 0
    loss: float = 0
    duplicate: float = 0
    mbit: float = 0
    only: float | None = None

    @property
    def longest_round_trip_ms(self) -> int:
        return round(max(self.rtt) + 2 * self.jitter)

    def applies_to(self, source: int, target: int) -> bool:
        return self.only in (None, source, target)

    def find_round_trip_ms(self, source: int, target: int) -> float:
        if len(self.rtt) == 1:
            return self.rtt[0]
        sites = {source % 3, target % 3}
        return self.rtt[sum(sites) - 1] if len(sites) == 2 else 0


def parse_profile(text: str) -> Profile:
    expanded = ",".join(PRESETS.get(part, part) for part in text.split(","))
    try:
        values = dict(part.split("=") for part in expanded.split(",") if part)
        rtt = tuple(map(float, values.pop("rtt", "0").split("/")))
        profile = Profile(rtt, **{name: float(value) for name, value in values.items()})
    except (TypeError, ValueError):
        profile = None

    if profile is None or len(profile.rtt) not in (1, 3):
        raise ValueError(f"invalid links {text!r}: use {', '.join(PRESETS)}, or values as in {__file__}")
    return profile
