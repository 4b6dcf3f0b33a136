"""Arrow Flight at a cluster's worker.

  flight_worker.py FLIGHT_PORT SECRET_FILE
"""
import base64
import sys

from check import check, done, equal
from pyarrow import flight

client, secret = flight.connect(f"grpc://127.0.0.1:{sys.argv[1]}"), open(sys.argv[2], "rb").read()


def answer(password, tenant):
    options = flight.FlightCallOptions(headers=[(b"authorization", b"Basic " + base64.b64encode(b"admin:" + password)), (b"x-tenant-id", tenant)])
    try:
        info = client.get_flight_info(flight.FlightDescriptor.for_command("SELECT 7 AS n"), options)
        return client.do_get(info.endpoints[0].ticket, options).read_all().to_pydict()
    except flight.FlightError as error:
        return type(error)


check("with the cluster's secret", lambda: equal(answer(secret, b"default"), {"n": [7]}))
check("without it", lambda: equal(answer(b"guess", b"default"), flight.FlightUnauthenticatedError))
check("for another tenant", lambda: equal(answer(secret, b"other"), flight.FlightUnauthorizedError))
done()
