// Nexmark in bytewax, for the queries without state, over the bids of the first events. Its results are counted and checked.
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
        return try [("bytewax", bytewax)].compactMap { peer, script in
            guard let python = PythonPeer(context, module: peer, folder: folder) else { return nil }
            context.progress(peer)
            return Rates(peer: peer, queries: try python.run(script, [path]).mapValues { Double(events) / $0 })
        }
    }

    /// Rows are tuples in memory, taken a thousand at a time; the sink counts them. Prints seconds by query.
    private static let bytewax = """
        import csv, json, sys, time
        from datetime import datetime, timezone
        import bytewax.operators as op
        from bytewax.dataflow import Dataflow
        from bytewax.outputs import DynamicSink, StatelessSinkPartition
        from bytewax.testing import TestingSource, run_main
        with open(sys.argv[1]) as file:
            rows = csv.reader(file)
            next(rows)
            bids = [(int(r[0]), int(r[1]), int(r[2]), r[3], r[4], datetime.fromtimestamp(int(r[5]) / 1000, timezone.utc), r[6]) for r in rows]
        class Part(StatelessSinkPartition):
            rows = 0
            def write_batch(self, items): Part.rows += len(items)
        class Hole(DynamicSink):
            def build(self, step, index, count): return Part()
        def parts(b):
            p = b[4].split("/")
            return (b[0], b[1], b[2], b[3], p[3], p[4], p[5])
        queries = {
            "q0": lambda s: op.map("map", s, lambda b: (b[0], b[1], b[2], b[5], b[6])),
            "q1": lambda s: op.map("map", s, lambda b: (b[0], b[1], 0.908 * b[2], b[5], b[6])),
            "q2": lambda s: op.map("map", op.filter("filter", s, lambda b: b[0] % 123 == 0), lambda b: (b[0], b[2])),
            "q22": lambda s: op.map("map", s, parts),
        }
        took = {}
        for name, query in queries.items():
            flow = Dataflow(name)
            op.output("out", query(op.input("in", flow, TestingSource(bids, batch_size=1024))), Hole())
            Part.rows, start = 0, time.perf_counter()
            run_main(flow)
            took[name] = time.perf_counter() - start
            expected = sum(name != "q2" or b[0] % 123 == 0 for b in bids)
            assert Part.rows == expected, f"{name}: {Part.rows} rows for {expected}"
        print(json.dumps(took))
        """
}
