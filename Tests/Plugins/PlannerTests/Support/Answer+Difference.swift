// Compares answers whose order is not determined.
import Columnar
import Foundation

extension Instance.Answer {
    /// The first rows that differ, or nil. Only a floating-point number may differ, in its last digits.
    func difference(from reference: Self) -> String? {
        guard rows.count == reference.rows.count else { return "\(rows.count) rows, not \(reference.rows.count)" }
        let pairs = zip(rows.sorted(), reference.rows.sorted())
        return pairs.first { $0 != $1 && !reference.areClose($0, $1) }.map { "\($0), not \($1)" }
    }

    private func areClose(_ row: String, _ other: String) -> Bool {
        let (left, right) = (row.components(separatedBy: " | "), other.components(separatedBy: " | "))
        guard left.count == types.count, right.count == types.count else { return false }
        return types.indices.allSatisfy { column in
            guard left[column] != right[column] else { return true }
            guard types[column] == .double, let x = Double(left[column]), let y = Double(right[column]) else {
                return false
            }
            return (x - y).isFinite && abs(x - y) <= 1e-9 * max(abs(x), abs(y), 1)
        }
    }
}
