"""What is shipped beside the model: its card, and vectors that tell whether a runtime computes what we trained."""

import json
from typing import Any

import numpy as np
import torch

import features

VECTORS = 8
PARAGRAPH = "\n\n"

INTRODUCTION = """# Model card: demand-lstm

This is the bundled demand forecasting model: a single LSTM that is used for every series. Its input is the last
{window} steps, scaled by the series' recent variation. If the history covers a full season, it also receives the values
from one season earlier and their mean over up to seven seasons. It predicts {steps} steps for each of the quantiles
{levels}.

It was produced by `training/train.sh` with seed {seed} and {training_steps} steps of 256 windows. Its SHA-256 is
`{digest}`.

## Intended use

The model forecasts the demand (operations, bytes or CPU) of a shard or node at regular steps, from minutes to a day
ahead and for at most 30 steps. It influences a series' forecast only to the extent that the continuous backtest shows
it to be better than the other methods on that series."""

LIMITS = """## Limitations

- With fewer than 96 samples, the model reports that it cannot forecast. Without a full season of history, it captures
  only levels, noise and short ramps.
- No method can forecast events that the history gives no sign of, such as releases or campaigns.
- It was trained on steps of 57 s and of 5, 15 and 60 minutes. One-second steps are burstier and were not included.
- Coverage on unseen loads was checked only for the 0.9 quantile. The 0.95 and 0.99 quantiles rest on few observations."""

PROTOCOL = """## Scores on held-out sources

The bundled model was trained on all sources, so it cannot be scored fairly on them. Each row below shows a model that
was trained without that source. It forecasts 30 steps from every point in the last 40% of each of the source's
individual series. The number in a score's name is the number of steps that it covers.

- relM is the mean absolute error relative to repeating the last value, as a geometric mean over series.
- relP is the same ratio for the pinball loss of the 0.9 quantile.
- cover is the fraction of values at or below the 0.9 quantile.
- F1 scores the prediction of overloads within 12 steps by the 0.9 quantile, from points with no recent overload. The
  last column is that score for repeating the last value."""
SCORES = ("relM1", "relM12", "relM30", "relP12", "cover12", "F1 q90")


def text(series, arguments, digest, reports):
    head = INTRODUCTION.format(
        window=features.WINDOW, steps=features.STEPS, levels="0.1, 0.25, 0.5, 0.75, 0.9, 0.95, 0.99",
        seed=arguments.seed, training_steps=arguments.steps, digest=digest)
    parts = [head, LIMITS, _sources(series)]
    if reports:
        parts += [PROTOCOL, _scores(reports)]
    return PARAGRAPH.join(parts) + "\n"


def _scores(reports: list[dict[str, Any]]) -> str:
    names = ["source", "series", "training steps", *SCORES, "F1 naive"]
    lines = ["| " + " | ".join(names) + " |", "|---" * len(names) + "|"]
    for report in reports:
        scores = [*(report["rows"]["lstm"][name] for name in SCORES), report["rows"]["naive"]["F1 q90"]]
        cells = [report["source"], str(report["series"]), str(report["steps"]), *(f"{one:.2f}" for one in scores)]
        lines.append("| " + " | ".join(cells) + " |")
    return "\n".join(lines)


def _sources(series):
    lines = ["## Training data", "", "| source | series | points | licence as stated |", "|---|---|---|---|"]
    for source in sorted({one.source for one in series}):
        mine = [one for one in series if one.source == source]
        points = sum(len(one.values) for one in mine)
        licences = "; ".join(sorted({one.licence for one in mine}))
        lines.append(f"| {source} | {len(mine)} | {points} | {licences} |")
    lines += ["", "The model file contains only weights. No values from these traces are in it or in the repository."]
    return "\n".join(lines)


def vectors(network):
    """Made-up series of many shapes, so that the file carries no data of others."""
    random = np.random.default_rng(7)
    steps = np.arange(3 * 288)
    cases = []
    for i in range(VECTORS):
        season = 288 if i % 2 == 0 else 1
        noise = random.normal(0, 0.1 * (i + 1), len(steps))
        values = 10.0 ** (i - 3) * (3 + np.sin(steps * 2 * np.pi / 288 + i) + noise)
        if i >= 6:
            values = values + np.where(steps > 700, values.max() * 5, 0)
        values = np.array([float(f"{value:.9g}") for value in values])
        row, last, scale = features.rows(values, [len(values) - 1], season)
        with torch.no_grad():
            out = network(torch.from_numpy(row)).numpy()[0]
        cases.append({
            "season": season,
            "history": values.tolist(),
            "features": [float(f"{value:.9g}") for value in row[0]],
            "last": float(last[0]), "scale": float(scale[0]),
            "quantiles": [float(f"{value:.9g}") for value in out.ravel()],
        })
    return json.dumps({"cases": cases}, sort_keys=True) + "\n"
