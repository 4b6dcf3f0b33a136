// What a function or an operator takes and gives. PostgreSQL's own are read from the facts when their name is first asked for.
internal import Catalog
internal import Platform

struct Signature: Sendable {
    var arguments: [UInt32]
    var result: UInt32
    /// So many of the last arguments may be left out.
    var defaults = 0
    /// The last argument may be repeated.
    var isVariadic = false
    /// Its OUT parameters.
    var columns: [(name: String, type: UInt32)] = []

    /// Those of its arguments, where it has defaults or is a user's.
    var names: [String] = []

    /// The same with its arguments in the order of a call that gives the last of them by name.
    func taking(_ count: Int, named: [String]) -> Signature? {
        guard !named.isEmpty else { return self }
        let places = Array(0..<count - named.count) + named.compactMap(names.firstIndex)
        guard places.count == count, places.allSatisfy(arguments.indices.contains), (0..<arguments.count - defaults).allSatisfy(places.contains) else { return nil }
        return Signature(arguments: places.map { arguments[$0] }, result: result, columns: columns)
    }

    /// The same for a call with so many arguments; nil where it takes no such number.
    func taking(_ count: Int) -> Signature? {
        guard count != arguments.count else { return self }
        var fitted = self
        if isVariadic, count > arguments.count, let last = arguments.last {
            fitted.arguments += repeatElement(last, count: count - arguments.count)
        } else if count < arguments.count, count >= arguments.count - defaults {
            fitted.arguments.removeLast(arguments.count - count)
        } else {
            return nil
        }
        return fitted
    }
}

extension Signature {
    static func isBuiltIn(_ name: String) -> Bool { rows[name[...]] != nil }

    static func builtIn(_ name: String) -> [Signature] {
        guard rows[name[...]] != nil || extensionRows[name] != nil else { return [] }
        if let known = read.withLock({ $0[name] }) { return known }
        let row: String = "\(rows[name[...]] ?? "") \(extensionRows[name] ?? "")"
        let signatures = row.utf8.split(separator: UInt8(ascii: " ")).map(Signature.init(fact:))
        read.withLock { $0[name] = signatures }
        return signatures
    }

    /// The overloads of citext and hstore that give a quoted literal or a parameter another type than text.
    private static let extensionRows: [String: String] = {
        let (citext, hstore): (UInt32, UInt32) = (PostgresType["citext"]?.oid ?? 0, PostgresType["hstore"]?.oid ?? 0)
        let (pair, text, texts): (String, UInt32, UInt32) = ("\(citext),\(citext)", PostgresOID.text, 1009)
        var rows: [String: String] = [
            "strpos": "\(PostgresOID.int4):\(pair)",
            "replace": "\(text):\(pair),\(citext)",
            "split_part": "\(text):\(pair),\(PostgresOID.int4)",
            "translate": "\(text):\(pair),\(text)",
            "regexp_replace": "\(text):\(pair),\(text) \(text):\(pair),\(text),\(text)",
            "regexp_split_to_table": "\(text):\(pair) \(text):\(pair),\(text)",
            "hstore": "\(hstore):\(text),\(text) \(hstore):\(texts),\(texts)",
        ]
        for name in ["regexp_match", "regexp_matches", "regexp_split_to_array"] {
            rows[name] = "\(texts):\(pair) \(texts):\(pair),\(text)"
        }
        for name in ["~", "!~", "~~", "!~~"] { rows[name] = "\(PostgresOID.bool):\(pair)" }
        return rows
    }()

    private static let read = Lock<[String: [Signature]]>([:])

    private static let rows: [Substring: Substring] = {
        var rows: [Substring: Substring] = [:]
        for line in PostgresFacts.signatureRows.utf8.split(whereSeparator: { $0 == UInt8(ascii: ";") || $0 == UInt8(ascii: "\n") }) {
            let row = line.drop { $0 == UInt8(ascii: " ") }
            let name = row.prefix { $0 != UInt8(ascii: " ") }
            rows[Substring(name), default: ""] += Substring(row[name.endIndex...])
        }
        return rows
    }()

    /// `result:arguments[:column=type,…[:defaults:names]]`, where a `*` ends the arguments of a variadic one.
    private init(fact: Substring.UTF8View) {
        let parts = Substring(fact).split(separator: ":", omittingEmptySubsequences: false)
        isVariadic = parts[1].hasSuffix("*")
        arguments = parts[1].dropLast(isVariadic ? 1 : 0).split(separator: ",").compactMap { UInt32($0) }
        result = UInt32(parts[0]) ?? 0
        if parts.count > 4 { (defaults, names) = (Int(parts[3]) ?? 0, parts[4].split(separator: ",").map(String.init)) }
        columns = (parts.count > 2 ? parts[2].split(separator: ",") : []).map { $0.split(separator: "=") }.map { (String($0[0]), UInt32($0[1]) ?? 0) }
    }
}
