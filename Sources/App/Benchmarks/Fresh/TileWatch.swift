internal import Base
internal import Foundation
internal import Platform
internal import PostgresClient

/// When events up to a number were acknowledged, or shown. On the machine's monotonic clock.
struct Sighting: Sendable {
    let number: Int
    let nanos: UInt64
}

/// Asks a tile again and again, as a live dashboard does. The tile's first value is the number of the newest event.
struct TileWatch {
    private static let pauseMicros: UInt32 = 10_000

    private let sql: String
    private let wire: PostgresConnection
    private var answers: [Sighting] = []

    init(_ sql: String, _ wire: PostgresConnection) { (self.sql, self.wire) = (sql, wire) }

    mutating func watch(while condition: () -> Bool) throws {
        while condition() {
            try ask()
            usleep(Self.pauseMicros)
        }
    }

    mutating func watch(until number: Int) throws {
        try ConnectorsBench.wait(for: "a tile to show the last event", pauseMS: Self.pauseMicros / 1_000) {
            try ask() >= number
        }
    }

    @discardableResult
    private mutating func ask() throws -> Int {
        let number = try wire.firstInteger(sql)
        answers.append(Sighting(number: number, nanos: Clock.system.monotonicNanos()))
        return number
    }

    /// From each acknowledgement to the first answer after it that shows its events. The last one must have been shown.
    func p99Milliseconds(of acknowledged: [Sighting]) throws -> Double {
        var rest = answers[...]
        var lags: [Double] = []
        for event in acknowledged {
            rest = rest.drop { $0.number < event.number || $0.nanos < event.nanos }
            guard let answer = rest.first else { throw LeibrixError(.internal, "no tile showed event \(event.number)") }
            lags.append(Double(answer.nanos - event.nanos) / 1e6)
        }
        return Timing.quantile(lags, 0.99)
    }
}
