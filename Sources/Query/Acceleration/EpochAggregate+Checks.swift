// What the sampled checks of rollups and of cached partials share.
internal import Columnar
internal import DuckDBKit

extension EpochAggregate {
    /// Whether its terms can run on another connection.
    var isPortable: Bool { terms.indices.allSatisfy { stored(term: $0) != nil } }

    /// Whether two of its results over the same rows agree.
    func hasSameGroups(_ first: Batch, _ second: Batch) -> Bool {
        let (found, expected) = (groups(first), groups(second))
        return found.count == expected.count
            && expected.allSatisfy { found[$0.key]?.elementsEqual($0.value, by: Self.agree) == true }
    }

    private func groups(_ batch: Batch) -> [[UInt8]: [Value]] {
        let keys = terms.count { $0.role == .key }
        var groups: [[UInt8]: [Value]] = [:]
        for index in 0..<batch.rowCount {
            let row = batch.row(index)
            // By their text, in which NaN equals itself.
            groups[row[..<keys].flatMap { ($0.isNull ? [0] : Array("\($0)".utf8)) + [255] }] = Array(row[keys...])
        }
        return groups
    }

    /// Sums of floats depend on the order of their rows.
    private static func agree(_ a: Value, _ b: Value) -> Bool {
        guard case .double(let x) = a, case .double(let y) = b, x.isFinite, y.isFinite else {
            return a == b || "\(a)" == "\(b)"
        }
        return abs(x - y) <= 1e-6 * max(abs(x), abs(y), 1)
    }
}
