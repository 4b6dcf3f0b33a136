internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import RemoteCalls

/// Gives each request of a lookup table in another system a deadline. Streams wait for lookups, and DDL for streams.
final class TimedLookup: LookupConnector {
    private static let keysMS = 10_000
    private static let wholeTableMS = 300_000

    private let connector: any LookupConnector
    private let timeoutMS: Int?
    private let calls = TimedCalls(name: "lookup")

    init(_ options: inout OptionReader, _ make: (inout OptionReader) throws(LeibrixError) -> any LookupConnector)
        throws(LeibrixError)
    {
        timeoutMS = try RunnerSettings.milliseconds("timeout", &options)
        connector = try make(&options)
    }

    /// Closing the connection talks to the other system, too.
    deinit { calls.start { [connector] in withExtendedLifetime(connector) {} } }

    func rows(columns: [Int], keys: [[Value]]?) throws(LeibrixError) -> [[Value]] {
        // The request of CREATE, which has no keys, also loads the client library. That statement can be cancelled.
        let limitMS =
            keys?.isEmpty == true ? Self.wholeTableMS : timeoutMS ?? (keys == nil ? Self.wholeTableMS : Self.keysMS)
        return try timed(limitMS) { [connector] () throws(LeibrixError) in
            try connector.rows(columns: columns, keys: keys)
        }
    }

    func keys(columns: [Int], limit: Int) throws(LeibrixError) -> [[Value]] {
        try timed(timeoutMS ?? Self.wholeTableMS) { [connector] () throws(LeibrixError) in
            try connector.keys(columns: columns, limit: limit)
        }
    }

    private func timed(_ milliseconds: Int, _ request: @escaping @Sendable () throws(LeibrixError) -> [[Value]])
        throws(LeibrixError) -> [[Value]]
    {
        if let rows = try calls.run(milliseconds: milliseconds, request) { return rows }
        throw LeibrixError(
            .streamSourceFailed, "the server of the lookup table did not answer within \(milliseconds) ms",
            hint: "Check that it is running and has an index on the key, or raise the option timeout.")
    }
}
