// Athena's partition projection: a table's parameters give the values of each partition key, and a template gives the
// folder of each combination. The partitions that Glue lists for such a table do not count.
internal import Base
internal import Columnar

package struct PartitionProjection: Sendable, Equatable {
    /// A value as its folder spells it, and as it is cast to the key's type.
    typealias Cell = (folder: String, value: String)

    private enum Values: Sendable, Equatable {
        case listed([String])
        case integers(ClosedRange<Int64>, step: Int, digits: Int)
        case dates(ProjectedDates)
    }

    private let keys: [HiveSchema.Column]
    private let path: [String]
    private var values: [Values] = []
    /// The template up to its first placeholder, and then each placeholder's key with the text that follows it.
    private let head: String
    private var placeholders: [Int] = []
    private var texts: [String] = []

    /// The folder that has all partitions.
    var root: String { String(head[..<(head.lastIndex(of: "/") ?? head.startIndex)]) }

    /// Throws `notSupported` for anything but dates, integers and enums.
    init(_ keys: [HiveSchema.Column], template: String, _ path: [String], parameter: (String) -> String?)
        throws(LeibrixError)
    {
        let pieces: [Substring] = template.split(separator: "${", omittingEmptySubsequences: false)
        (self.keys, self.path, head) = (keys, path, String(pieces[0]))
        for piece in pieces.dropFirst() {
            guard let end = piece.firstIndex(of: "}"),
                let key = keys.firstIndex(where: { $0.name.lowercased() == piece[..<end].lowercased() })
            else { throw refusal("has a location template that names no partition key in ${\(piece)") }
            placeholders.append(key)
            texts.append(String(piece[end...].dropFirst()))
        }
        guard Set(placeholders).count == keys.count, root.count > "s3://".count else {
            throw refusal("needs a location template with one bucket and every partition key")
        }
        for key in keys { values.append(try read(key) { parameter("projection.\(key.name).\($0)") }) }
    }

    private func read(_ key: HiveSchema.Column, _ parameter: (String) -> String?) throws(LeibrixError) -> Values {
        func word(_ name: String) -> String? { parameter(name).map { Self.trimmed($0[...]) } }
        let invalid: LeibrixError = refusal(
            "of \"\(key.name)\" has values, a range, an interval or a format that is not read")
        let range: [String] = (parameter("range") ?? "").split(separator: ",").map(Self.trimmed)
        guard let step = Int32(word("interval") ?? "1").map({ Int($0) }), step > 0 else { throw invalid }
        switch word("type")?.lowercased() {
        case "enum":
            guard let listed = parameter("values")?.split(separator: ","), !listed.isEmpty else { throw invalid }
            return .listed(listed.map { String($0) })
        case "integer":
            guard range.count == 2, let low = Int64(range[0]), let high = Int64(range[1]), low <= high,
                let digits = UInt8(word("digits") ?? "0"), digits == 0 || low >= 0
            else { throw invalid }
            return .integers(low...high, step: step, digits: Int(digits))
        case "date":
            guard
                let dates = ProjectedDates(format: word("format") ?? "", range, step: step, unit: word("interval.unit"))
            else { throw invalid }
            return .dates(dates)
        case let type: throw refusal("of \"\(key.name)\" is of type \(type ?? "none"), not date, integer or enum")
        }
    }

    /// Most of them may have no files. Throws `limitExceeded`.
    func partitions(nowMS: Int64) throws(LeibrixError) -> [HivePartition] {
        var combinations: [[Cell]] = [[]]
        for (key, values) in zip(keys, values) {
            let all: [Cell] = cells(values, of: key, nowMS: nowMS)
            var seen: Set<[UInt8]> = []
            let cells: [Cell] = all.filter { seen.insert(Array($0.folder.utf8)).inserted }
            guard max(all.count, combinations.count * cells.count) <= Listing.itemsMax else {
                throw LeibrixError(
                    .limitExceeded,
                    "table \"\(path.joined(separator: "."))\" projects more than \(Listing.itemsMax) partitions",
                    hint: "Narrow its ranges, or read it through Athena with a catalog of type 'jdbc'.")
            }
            if let cell = cells.first(where: { key.wouldAlter($0.value) }) {
                throw refusal(
                    "gives \"\(key.name)\" the value \(cell.value), which does not fit its type \(key.typeName)")
            }
            combinations = combinations.flatMap { earlier in cells.map { earlier + [$0] } }
        }
        return combinations.map { cells in
            let location: String = zip(placeholders, texts).reduce(head) { $0 + cells[$1.0].folder + $1.1 }
            return HivePartition(values: cells.map(\.value), location: MetastoreTable.folder(location))
        }
    }

    /// Stops at one more than a table may have.
    private func cells(_ values: Values, of key: HiveSchema.Column, nowMS: Int64) -> [Cell] {
        switch values {
        case .listed(let texts): return texts.map { ($0, $0) }
        case .integers(let range, let step, let digits):
            return stride(from: range.lowerBound, through: range.upperBound, by: step).prefix(Listing.itemsMax + 1).map
            {
                let text: String = digits == 0 ? String($0) : padded(Int($0), digits)
                return (text, text)
            }
        case .dates(let dates):
            let isTime: Bool = key.type == .date || key.type == .timestamp
            return dates.values(nowMS: nowMS, countMax: Listing.itemsMax + 1).map {
                ($0.text, isTime ? $0.iso : $0.text)
            }
        }
    }

    private func refusal(_ reason: String) -> LeibrixError {
        MetastoreTable.refusal(path, "its partition projection \(reason)", hint: GlueTable.engineHint)
    }

    private static func trimmed(_ text: Substring) -> String {
        String(text.drop(while: \.isWhitespace).reversed().drop(while: \.isWhitespace).reversed())
    }
}
