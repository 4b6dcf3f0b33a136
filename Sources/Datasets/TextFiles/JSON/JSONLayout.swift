internal import Base
internal import Catalog

/// Where the rows of a JSON file are. Only a file that is one object leaves a choice: it is a row, or wraps the rows.
struct JSONLayout: Sendable {
    /// Members under which APIs return their rows.
    private static let envelopes: Set = ["data", "records", "rows", "results", "value", "items", "features", "entries"]

    /// nil where each top-level value is a row.
    private(set) var arrayPath: [String]?
    /// Whether `arrayPath` is a guess that the table's other files may overrule.
    private(set) var isEnvelope = false
    private(set) var doubt: LeibrixError?
    /// The file is one row, though it has nested values that could be rows.
    private(set) var isOneNestedRow = false
    private(set) var isMarkup = false

    init(_ input: TextInput, isLines: Bool, _ options: FileOptions) throws(LeibrixError) {
        if let path = options.records, !path.isEmpty {
            arrayPath = path
            return
        }
        var (window, bytes): (JSONWindow, [UInt8]) = (JSONWindow(input), [])
        let first = try window.peek(&bytes)
        if first == "[" { arrayPath = [] }
        isMarkup = first == "<"
        guard first == "{", !isLines, options.records == nil else { return }
        let members = try Self.members(&window, &bytes)
        guard try window.peek(&bytes) == nil else { return }
        let arrays = members.filter {
            $0.rowKeys?.isEmpty == false || $0.rowKeys != nil && Self.envelopes.contains($0.key)
        }
        let known = arrays.filter { Self.envelopes.contains($0.key) || members.count == 1 }
        if let array = known.first ?? arrays.first {
            (arrayPath, isEnvelope) = ([array.key], true)
            // An object with the keys of its array's objects, such as an id, is a record with details.
            guard known.count != 1 || members.contains(where: { $0.key != "type" && !$0.isNested && array.has($0.key) })
            else { return }
            doubt = LeibrixError(
                .invalidValue,
                "line 1: the file is one JSON object, which may be a row or have its rows under "
                    + sqlString(array.key),
                hint: "Say which with records = 'none' or records = \(sqlString(array.key)).")
        } else if !members.isEmpty, members.allSatisfy(\.isNested) {
            doubt = LeibrixError(
                .invalidValue, "line 1: the file is one JSON object of objects or arrays, not a list of rows",
                hint: "Save it with one object for each row (in pandas, orient='records'), name a nested array with "
                    + "records = 'outer.inner', or read it as one row with records = 'none'.")
        } else {
            isOneNestedRow = members.contains(where: \.isNested)
        }
    }

    private struct Member {
        let key: String
        let isNested: Bool
        /// Of an array that is empty or begins with an object: that object's keys.
        var rowKeys: Set<String>?

        func has(_ key: String) -> Bool { rowKeys?.contains(key) == true }
    }

    private static func members(_ window: inout JSONWindow, _ bytes: inout [UInt8]) throws(LeibrixError) -> [Member] {
        var members: [Member] = []
        try window.expect("{", &bytes)
        while let key = try window.nextKey(isFirst: members.isEmpty, &bytes) {
            guard members.count < TextFileLimits.columnsMax else { throw FileLayout.tooManyColumns }
            let first = try window.peek(&bytes)
            members.append(Member(key: key, isNested: first == "[" || first == "{"))
            guard first == "[" else {
                try window.skipValue(&bytes)
                continue
            }
            try window.expect("[", &bytes)
            var keys: Set<String>? = []
            if try window.hasElement(isFirst: true, &bytes) {
                keys = try window.step(&bytes, Self.keys)
                try window.skipElements(isFirst: false, &bytes)
            }
            members[members.count - 1].rowKeys = keys
        }
        return members
    }

    /// nil for a value that is no object.
    private static func keys(_ cursor: inout JSONCursor) throws -> Set<String>? {
        guard try cursor.take("{") else {
            _ = try cursor.value()
            return nil
        }
        var keys: Set<String> = []
        while try cursor.hasItem(isFirst: keys.isEmpty, closedBy: "}") {
            let key = try cursor.key()
            keys.insert(cursor.text(key))
            _ = try cursor.value()
        }
        return keys
    }
}
