// Nexmark in bytewax and pathway, where they can say a query: over the bids of the first events, since they take some microseconds a row.
internal import Base
internal import DuckDBKit
internal import Foundation

enum PythonNexmark {
    /// A peer's events a second, by query.
    struct Rates {
        var peer: String
        var queries: [String: Double]
    }

    /// What is installed, over as many events; the file has the bids with a header.
    static func rates(_ context: BenchContext, _ connection: Connection, events: Int, folder: String) throws -> [Rates] {
        let path = "\(folder)/bids.csv"
        try connection.execute(
            "COPY (SELECT auction, bidder, price, channel, url, epoch_ms(ts) AS ts, extra FROM bid ORDER BY ts LIMIT \(events * 46 / 50)) TO '\(path)' (FORMAT csv, HEADER true)")
        return try [("bytewax", bytewax), ("pathway", pathway)].compactMap { peer, script in
            guard let python = PythonPeer(context, module: peer, folder: folder) else { return nil }
            context.progress(peer)
            return Rates(peer: peer, queries: try python.run(script, [path]).mapValues { Double(events) / $0 })
        }
    }

    /// Rows are tuples in memory, taken a thousand at a time; the sink forgets them. Prints seconds by query.
    private static let bytewax = """
        import csv, json, sys, time
        from datetime import datetime, timedelta, timezone
        import bytewax.operators as op, bytewax.operators.windowing as w
        from bytewax.dataflow import Dataflow
        from bytewax.outputs import DynamicSink, StatelessSinkPartition
        from bytewax.testing import TestingSource, run_main
        with open(sys.argv[1]) as file:
            rows = csv.reader(file)
            next(rows)
            bids = [(int(r[0]), int(r[1]), int(r[2]), r[3], r[4], datetime.fromtimestamp(int(r[5]) / 1000, timezone.utc), r[6]) for r in rows]
        class Part(StatelessSinkPartition):
            def write_batch(self, items): pass
        class Hole(DynamicSink):
            def build(self, step, index, count): return Part()
        def parts(b):
            p = b[4].split("/")
            return (b[0], b[1], b[2], b[3], p[3], p[4], p[5])
        queries = {
            "q0": lambda s: op.map("map", s, lambda b: (b[0], b[1], b[2], b[5], b[6])),
            "q1": lambda s: op.map("map", s, lambda b: (b[0], b[1], 0.908 * b[2], b[5], b[6])),
            "q2": lambda s: op.map("map", op.filter("filter", s, lambda b: b[0] % 123 == 0), lambda b: (b[0], b[2])),
            "q11": lambda s: w.count_window(
                "count", s, w.EventClock(lambda b: b[5], wait_for_system_duration=timedelta(0)), w.SessionWindower(gap=timedelta(seconds=2)), lambda b: str(b[1])).down,
            "q22": lambda s: op.map("map", s, parts),
        }
        took = {}
        for name, query in queries.items():
            flow = Dataflow(name)
            op.output("out", query(op.input("in", flow, TestingSource(bids, batch_size=1024))), Hole())
            start = time.perf_counter()
            run_main(flow)
            took[name] = time.perf_counter() - start
        print(json.dumps(took))
        """

    /// It reads the file itself: what that takes with a filter that lets nothing pass is taken off.
    private static let pathway = """
        import json, logging, sys, time
        import pathway as pw
        from pathway.internals import parse_graph
        logging.disable(logging.CRITICAL)
        class Bid(pw.Schema):
            auction: int
            bidder: int
            price: int
            channel: str
            url: str
            ts: int
            extra: str
        t = pw.this
        some = lambda condition: pw.reducers.sum(pw.if_else(condition, 1, 0))
        queries = {
            "read": lambda b: b.filter(b.auction < 0).select(t.auction),
            "q0": lambda b: b.select(t.auction, t.bidder, t.price, t.ts, t.extra),
            "q1": lambda b: b.select(t.auction, t.bidder, price=0.908 * t.price, ts=t.ts, extra=t.extra),
            "q2": lambda b: b.filter(b.auction % 123 == 0).select(t.auction, t.price),
            "q17": lambda b: b.select(t.auction, t.price, day=t.ts // 86400000).groupby(t.auction, t.day).reduce(
                t.auction, t.day, n=pw.reducers.count(), a=some(t.price < 10000), b=some((t.price >= 10000) & (t.price < 1000000)), c=some(t.price >= 1000000),
                low=pw.reducers.min(t.price), high=pw.reducers.max(t.price), mean=pw.reducers.avg(t.price), total=pw.reducers.sum(t.price)),
        }
        took = {}
        for name, query in queries.items():
            parse_graph.G.clear()
            pw.io.null.write(query(pw.io.csv.read(sys.argv[1], schema=Bid, mode="static")))
            start = time.perf_counter()
            pw.run(monitoring_level=pw.MonitoringLevel.NONE)
            took[name] = time.perf_counter() - start
        read = took.pop("read")
        print(json.dumps({name: max(seconds - read, 0.05) for name, seconds in took.items()}))
        """
}
