"""What the client scripts share: named checks, and an exit status that says whether all held."""
import os
import signal
import sys
import traceback

sys.path.append(os.path.abspath(f"{__file__}/../../.."))
from runner import manifest  # noqa: E402

# The threads of the Swift tests block signals. Servers started here would inherit that, and never see SIGTERM.
signal.pthread_sigmask(signal.SIG_SETMASK, [])

# A row with +defaults runs a script that otherwise has +routes.
has_defaults = bool(os.environ.get("TEST_DEFAULTS"))
# So does one with +hidden, for its checks of hidden rows alone.
is_hidden_only = os.environ.get("TEST_DEFAULTS") == "hidden"

# As scripts/test does, for a script that is started in another way.
if manifest.asserts_routes(sys.argv[0]) and not has_defaults:
    for variable in manifest.CHOSEN_BY_TIMING:
        os.environ.setdefault(variable, "false")

failures = 0
passed = 0


def allow_earlier_releases():
    """They refuse to start with a variable that they do not know. Call it before the first server starts."""
    for variable in manifest.CHOSEN_BY_TIMING:
        os.environ.pop(variable, None)


def sized(short, long):
    """The size of a run: `short` in CI, and `long` with LEIBRIX_SOAK."""
    return long if os.environ.get("LEIBRIX_SOAK") else short


def check(name, function):
    """Runs one check. An exception or a false result of any type is a failure, and the next check still runs.

    A `def` may assert and return nothing. A lambda cannot assert, so it needs a true result: for a function that only
    asserts, pass `partial(function, …)`.
    """
    if not is_hidden_only:
        check_hidden(name, function)


def check_hidden(name, function):
    """A check that hidden rows stay hidden, which the script's row with +hidden runs too."""
    global failures, passed
    try:
        result = function()
        if result is None and getattr(function, "__name__", "") == "<lambda>":
            raise AssertionError("the lambda has no result; pass partial(function, …) for a function that only asserts")
        if result is not None and not result:
            raise AssertionError(f"the result is {result!r}")
        passed += 1
        print(f"ok   {name}")
    except Exception as error:  # noqa: BLE001 - any failure of a client is the finding
        failures += 1
        print(f"FAIL {name}: {type(error).__name__}: {error}")
        last = traceback.extract_tb(error.__traceback__)[-1]
        print(f"     at {last.filename}:{last.lineno}: {last.line}")


def check_routes(name, function):
    """A check that relies on +routes, and so is left out of the script's row with +defaults."""
    if not has_defaults:
        check(name, function)


def checked(function):
    """Runs a function as the check that its docstring names."""
    check(function.__doc__, function)


def checked_hidden(function):
    check_hidden(function.__doc__, function)


def equal(got, want):
    if got != want:
        raise AssertionError(f"expected {want!r}, got {got!r}")
    return True


def done():
    print(f"{passed} passed, {failures} failed")
    sys.exit(1 if failures else 0)


def new_database(port, name):
    """An empty database of this name."""
    import psycopg

    with psycopg.connect(f"host=127.0.0.1 port={port} user=admin dbname=leibrix", autocommit=True) as server:
        server.execute(f"DROP DATABASE IF EXISTS {name}")
        server.execute(f"CREATE DATABASE {name}")
    return name
