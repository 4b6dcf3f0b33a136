"""The one loop in which scripts wait for an event."""

import time


def until(condition, seconds=180, pause=0.1, failure=None):
    """The first true result of `condition`. `failure()` gives the message when the time is up."""
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        if time.monotonic() > deadline:
            code = getattr(condition, "__code__", None)
            place = f"{code.co_filename}:{code.co_firstlineno}" if code else condition
            raise AssertionError(failure() if failure else f"never held: {place}")
        time.sleep(pause)
    return result


def wait_until(condition, what):
    return until(condition, 300, 0.05, lambda: f"never happened: {what}")


def until_equal(read, wanted=True, seconds=60, pause=0.1):
    """Waits until `read` returns what is wanted."""
    got = None

    def is_wanted():
        nonlocal got
        return (got := read()) == wanted

    until(is_wanted, seconds, pause, lambda: f"expected {str(wanted)[:1500]}, got {str(got)[:1500]}")


def until_done(attempt, errors, seconds=90):
    """What `attempt` returns once it no longer raises one of `errors`."""
    last = None

    def outcome():
        nonlocal last
        try:
            return [attempt()]
        except errors as error:
            last = error

    return until(outcome, seconds, 0.2, lambda: f"{type(last).__name__}: {last}")[0]
