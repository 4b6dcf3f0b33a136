// Compares answers whose order is not determined.
import Foundation

enum Rows {
    /// The first rows that differ, or nil. The order of additions may change the last digits of a fraction.
    static func difference(_ rows: [String], _ reference: [String]) -> String? {
        guard rows.count == reference.count else { return "\(rows.count) rows, not \(reference.count)" }
        let different = zip(rows.sorted(), reference.sorted()).first { $0 != $1 && !areClose($0, $1) }
        return different.map { "\($0), not \($1)" }
    }

    private static func areClose(_ row: String, _ other: String) -> Bool {
        row.components(separatedBy: " | ").elementsEqual(other.components(separatedBy: " | ")) { left, right in
            guard left != right else { return true }
            guard let x = Double(left), let y = Double(right), Int128(left) == nil || Int128(right) == nil else {
                return false
            }
            return abs(x - y) <= 2e-9 * max(abs(x), abs(y), 1)
        }
    }
}
