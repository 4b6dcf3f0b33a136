import Base
import Columnar
import Platform
import Testing
import WriteAheadLog

@testable import StreamHost

@Suite struct LargePushTests {
    /// More than the log allocates ahead, and more than it buffers. With lookups a push asks for room twice.
    @Test(arguments: [false, true])
    func aPushOfSeveralSegmentsIsLoggedAndRecovered(asksLookups: Bool) throws {
        let fixture = try HostFixture()
        let host = try fixture.open()
        try host.create(trades())
        try host.create(object(.stream, "prices", "SELECT price FROM trades"))
        host.state.withLock { $0.asksLookups = asksLookups }
        let symbol = String(repeating: "x", count: LogLimits.segmentBytes / 16)
        try host.push(trades: (0..<40).map { trade(symbol, Double($0), $0) })
        try host.push(trades: [trade("small", 40, 40)])
        host.abandon()
        let reopened = try fixture.open()
        defer { reopened.close() }
        #expect(try rows(reopened.subscribe("prices", after: 0)).map { $0[0] } == (0...40).map { .double(Double($0)) })
    }
}
