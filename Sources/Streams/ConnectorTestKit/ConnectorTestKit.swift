// Checks that a connector keeps the guarantees that exactly-once rests on. The kit calls it as the database would,
// with crashes between the calls: a crash is an instance that is never used again, nor closed.
internal import Base
internal import Columnar
public import Platform

/// A guarantee that a connector has broken.
public struct BrokenGuarantee: Error, Sendable, CustomStringConvertible {
    public enum Guarantee: String, Sendable {
        case succeeds = "calls succeed while the other system works"
        case batchesFit = "batches have the schema's columns, and no more rows than were asked for"
        case readsEveryRowOnce = "a source reads every row once"
        case resumesAtPosition = "a source that is restored to a position reads the rows after it"
        case hidesUncommittedRows = "a sink shows no row before its commit"
        case showsCommittedRows = "a sink shows every committed row once"
        case recovers = "after a crash a sink has the rows that were decided, and no others"
        case reportsEpoch = "recover returns the last epoch that was committed"
        case fencesEarlierWriters = "recover keeps earlier writers from committing"
    }

    public let guarantee: Guarantee
    /// What was done, and what was found.
    public let detail: String
    /// Repeats the check.
    public let seed: UInt64

    public var description: String { "broken: \(guarantee.rawValue). \(detail) (seed \(seed))" }
}

/// Checks for custom connectors. Each blocks, and throws the first guarantee that it finds broken.
///
///     try ConnectorTestKit().checkSource(expecting: rows) { Ticker(address, columns) }
public struct ConnectorTestKit: Sendable {
    /// Decides the sizes of batches and the places of crashes.
    public let seed: UInt64
    /// How long a source may be idle while rows are missing.
    public var idleTimeout = Duration.seconds(10)

    public init(seed: UInt64 = Random.integer(UInt64.self)) { self.seed = seed }

    func broken(_ guarantee: BrokenGuarantee.Guarantee, _ detail: String) -> BrokenGuarantee {
        BrokenGuarantee(guarantee: guarantee, detail: detail, seed: seed)
    }

    /// Runs the user's code, whose errors are no broken guarantees yet.
    func attempt<T>(_ what: String, _ body: () throws -> T) throws(BrokenGuarantee) -> T {
        do { return try body() } catch { throw broken(.succeeds, "\(what) threw: \(error)") }
    }

    /// Compares rows in any order.
    func expect(
        _ found: [[Value]], _ wanted: some Sequence<[Value]>, _ guarantee: BrokenGuarantee.Guarantee, _ moment: String
    ) throws(BrokenGuarantee) {
        var surplus: [String: Int] = [:]
        for row in found { surplus["\(row)", default: 0] += 1 }
        for row in wanted { surplus["\(row)", default: 0] -= 1 }
        guard let (row, count) = surplus.filter({ $0.value != 0 }).min(by: { $0.key < $1.key }) else { return }
        throw broken(guarantee, "\(moment), the row \(row) is \(count > 0 ? "there too often" : "missing")")
    }

    /// Cuts rows into so many epochs of random sizes, none of them empty.
    func epochs(_ rows: [[Value]], count: Int) throws(LeibrixError) -> [Range<Int>] {
        guard rows.count >= count else {
            throw LeibrixError(.invalidValue, "the check needs at least \(count) rows", hint: "Give more rows.")
        }
        var generator = SeededGenerator(seed: seed)
        let cuts = [0] + (1..<rows.count).shuffled(using: &generator).prefix(count - 1).sorted() + [rows.count]
        return zip(cuts, cuts.dropFirst()).map { $0..<$1 }
    }
}
