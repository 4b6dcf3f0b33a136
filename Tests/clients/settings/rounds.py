"""The command line and the loop that both scripts of this folder have."""

import argparse
import itertools
import random
import shutil
import time
from collections import Counter

import source_servers
from check import check


class Decks:
    """Draws each of some choices once before any comes again, so that a short run has them all."""

    def __init__(self, seed):
        self.draw, self.decks = random.Random(seed), {}

    def next(self, name, choices):
        if not self.decks.get(name):
            self.decks[name] = self.draw.sample(choices, len(choices))
        return self.decks[name].pop()


def command_line(description):
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("folder")
    parser.add_argument("--seed", type=int, default=1)
    length = parser.add_mutually_exclusive_group()
    length.add_argument("--rounds", type=int, default=1)
    length.add_argument("--minutes", type=float, help="begin rounds for so long")
    length.add_argument("--statements", type=int, help="begin rounds until so many answers have been compared")
    length.add_argument("--round", type=int, help="repeat only this round of the seed")
    return parser


def run_rounds(options, choose_setting, run_round):
    """Each round is one check, with new servers and rows. Returns the sum of what they have counted."""
    decks, counts, began = Decks(options.seed), Counter(), time.monotonic()

    def is_over(number):
        if options.minutes:
            return time.monotonic() - began > options.minutes * 60
        if options.statements:
            return counts["compared"] >= options.statements or not counts["compared"]
        return number >= (options.round or options.rounds)

    with source_servers.postgres("wal_level=logical") as (postgres, _):
        for number in itertools.count(1):
            setting, folder = choose_setting(decks), f"{options.folder}/{number}"
            draw = random.Random(f"{options.seed} {number}")

            def run():
                run_round(setting, draw, folder, postgres, counts)
                shutil.rmtree(folder, ignore_errors=True)

            if options.round in (None, number):
                check(f"--seed {options.seed} --round {number}: {setting}", run)
            if is_over(number):
                break
    print(", ".join(f"{name}: {count}" for name, count in sorted(counts.items())))
    return counts
