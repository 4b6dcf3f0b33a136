internal import Base

/// A writer's sign of life, overwritten in place. It tells an idle primary from one that cannot upload.
struct Head {
    /// The number of the entry that does not exist yet.
    var next: Int
    /// The entries before it have all that was durable at this time.
    var micros: Int64
    /// The writer has stopped with everything uploaded.
    var isClosed = false
    /// It has, and nobody opens the database unasked: it holds nothing, or its tenant is suspended.
    var staysClosed: Bool = false
    /// Among the definitions: what the primary last saw of each dataset's source, by the record's path.
    var sourceMarks: [String: String] = [:]

    func write(_ folder: String, _ bucket: any Bucket) throws(LeibrixError) {
        let json: JSON = [
            "version": 1, "next": .integer(Int64(next)), "time": .integer(micros), "closed": .bool(isClosed),
            "empty": .bool(staysClosed), "marks": .strings(sourceMarks),
        ]
        try bucket.write(folder + "/head", Array(json.text().utf8))
    }

    static func read(_ folder: String, _ bucket: any Bucket) throws(LeibrixError) -> Head? {
        guard let bytes = try bucket.read(folder + "/head") else { return nil }
        guard let json = try? JSON.parse(utf8: bytes), json["version"]?.integer == 1, let next = json["next"]?.count,
            let micros = json["time"]?.integer
        else { throw bucket.damaged(folder + "/head") }
        return Head(
            next: next, micros: micros, isClosed: json["closed"]?.bool == true,
            staysClosed: json["empty"]?.bool == true, sourceMarks: json["marks"]?.strings ?? [:])
    }
}

extension JSON {
    static func strings(_ texts: [String: String]) -> JSON { .object(texts.map { Member($0.key, .string($0.value)) }) }
    static func word(_ number: UInt64) -> JSON { .string(String(number)) }

    var strings: [String: String]? { members.map { Dictionary($0.map { ($0.name, $0.value.string ?? "") }) { $1 } } }
    var word: UInt64? { string.flatMap { UInt64($0) } }
    /// A number that is neither negative nor near overflow.
    var count: Int? { integer.flatMap { (0..<1 << 48).contains($0) ? Int($0) : nil } }
}
