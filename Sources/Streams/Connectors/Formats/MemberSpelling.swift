package import Columnar

/// Tells a misspelt column from a field that the source does not want. Events often have optional fields, so an
/// unknown member beside a missing column is no fault by itself.
package final class MemberSpelling {
    private static let cachedNamesMax = 1_024
    /// Shorter names are too often one letter apart.
    private static let lettersMin = 4

    private let names: [String]
    private let folded: [[UInt8]]
    private var similar: [ArraySlice<UInt8>: [Int]] = [:]
    /// Describes the first record that was accepted with an unknown member and a missing column.
    package private(set) var notice: String?

    package init(_ columns: [DataType.Field]) {
        names = columns.map(\.name)
        folded = names.map { Self.fold($0.utf8) }
    }

    /// The unknown member and the missing column that it was meant to be. A record without any column is suspect too.
    func suspect(among members: [ArraySlice<UInt8>], missing: [Int]) -> (member: ArraySlice<UInt8>, column: Int)? {
        guard let first = missing.first else { return nil }
        if missing.count == names.count { return (members[0], first) }
        for member in members {
            if let column = columns(like: member).first(where: missing.contains) { return (member, column) }
        }
        if notice == nil {
            let member = String(decoding: members[0].drop { $0 != UInt8(ascii: "\"") }.prefix(80), as: UTF8.self)
            notice = "a record has \(member), which is no column, and lacks \"\(names[first])\", which is NULL there"
        }
        return nil
    }

    private func columns(like member: ArraySlice<UInt8>) -> [Int] {
        if let known = similar[member] { return known }
        let name = Self.fold(member)
        let found = folded.indices.filter { Self.isOneEditApart(folded[$0], name) }
        if similar.count < Self.cachedNamesMax, member.count < 256 { similar[ArraySlice(Array(member))] = found }
        return found
    }

    /// Lower case, without ASCII punctuation and spaces.
    private static func fold(_ name: some Sequence<UInt8>) -> [UInt8] {
        name.map { (65...90).contains($0) ? $0 + 32 : $0 }.filter {
            $0 >= 128 || (97...122).contains($0) || (48...57).contains($0)
        }
    }

    /// Equal, or with one letter added, dropped or replaced, or two swapped.
    private static func isOneEditApart(_ first: [UInt8], _ second: [UInt8]) -> Bool {
        if first == second { return true }
        guard max(first.count, second.count) >= lettersMin else { return false }
        var (a, b) = (first[...], second[...])
        while !a.isEmpty, a.first == b.first { (a, b) = (a.dropFirst(), b.dropFirst()) }
        while !a.isEmpty, a.last == b.last { (a, b) = (a.dropLast(), b.dropLast()) }
        // line1 and line2 are two fields.
        if (a + b).contains(where: { $0 &- 48 < 10 }) { return false }
        return max(a.count, b.count) == 1 || a.count == 2 && a.elementsEqual(b.reversed())
    }
}
