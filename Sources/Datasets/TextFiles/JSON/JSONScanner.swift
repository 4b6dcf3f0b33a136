internal import Base

/// The rows of a JSON file: its top-level values, or the elements of one array. Each key is a column.
struct JSONScanner: RecordScanner {
    private enum State {
        case beforeArray
        case inArray(isFirst: Bool)
        case inValues
    }

    /// The column of rows that are not objects.
    private static let valueKey = Array("json".utf8)

    private var window: JSONWindow
    private var state: State
    /// The keys that lead to the array.
    private let path: [String]
    private let keepsObjectsWhole: Bool
    /// In the order in which they were met, which is that of the columns.
    private(set) var keys: [[UInt8]] = []
    private var columns: [[UInt8]: Int] = [:]
    /// The row in which each column had a value last.
    private var lastRows: [Int] = []
    private var row = 0
    private var members: [(key: Cell, value: Cell?)] = []

    /// Without `arrayPath`, each top-level value is a row.
    init(_ input: TextInput, arrayPath: [String]?, keepsObjectsWhole: Bool) {
        self.keepsObjectsWhole = keepsObjectsWhole
        window = JSONWindow(input)
        (state, path) = (arrayPath == nil ? .inValues : .beforeArray, arrayPath ?? [])
    }

    mutating func read(into record: inout Record) throws(LeibrixError) -> Bool {
        guard try findRow(&record.bytes) else { return false }
        (record.line, record.lastLine, row) = (window.line, window.line, row + 1)
        try readRow(into: &record)
        return true
    }

    /// Several arrays may follow each other, as the pages of an API's answer do.
    private mutating func findRow(_ bytes: inout [UInt8]) throws(LeibrixError) -> Bool {
        while true {
            switch state {
            case .inValues: return try window.peek(&bytes) != nil
            case .beforeArray:
                guard try window.peek(&bytes) != nil else { return false }
                try enterArray(&bytes)
            case .inArray(let isFirst):
                if try window.hasElement(isFirst: isFirst, &bytes) {
                    state = .inArray(isFirst: false)
                    _ = try window.peek(&bytes)
                    return true
                }
                try leaveArray(&bytes)
                state = .beforeArray
            }
        }
    }

    private mutating func enterArray(_ bytes: inout [UInt8]) throws(LeibrixError) {
        func missing(_ line: Int) -> LeibrixError {
            .malformed(
                line: line, "there is no array under \(sqlString(path.joined(separator: ".")))",
                hint: "Name the key of the array that has the rows with the option records.")
        }
        for wanted in path {
            guard try window.peek(&bytes) == "{" else { throw missing(window.line) }
            try window.expect("{", &bytes)
            var key = try window.nextKey(isFirst: true, &bytes)
            while key != wanted {
                guard key != nil else { throw missing(window.line) }
                try window.skipValue(&bytes)
                key = try window.nextKey(isFirst: false, &bytes)
            }
        }
        if !path.isEmpty, try window.peek(&bytes) != "[" { throw missing(window.line) }
        try window.expect("[", &bytes)
        state = .inArray(isFirst: true)
    }

    private mutating func leaveArray(_ bytes: inout [UInt8]) throws(LeibrixError) {
        for _ in path {
            while try window.nextKey(isFirst: false, &bytes) != nil { try window.skipValue(&bytes) }
        }
    }

    private mutating func readRow(into record: inout Record) throws(LeibrixError) {
        var members = exchange(&self.members, with: [])
        defer { self.members = members }
        let splitsObjects = !keepsObjectsWhole
        let whole: Cell? = try window.step(&record.bytes) { cursor in
            members.removeAll(keepingCapacity: true)
            guard splitsObjects, try cursor.take("{") else { return try cursor.value() }
            while try cursor.hasItem(isFirst: members.isEmpty, closedBy: "}") {
                members.append((try cursor.key(), try cursor.value(depth: 1)))
            }
            return nil
        }
        record.cells.removeAll(keepingCapacity: true)
        if let whole { try add(whole, column: column(Self.valueKey, record.line), to: &record) }
        var expected = 0
        for member in members {
            var key = member.key
            if key.hasEscapes { JSONCursor.unescape(&key, &record.bytes) }
            // Most rows have their keys in the same order.
            let isExpected = expected < keys.count && record.bytes.spells(keys[expected], in: key.start..<key.end)
            let column = try isExpected ? expected : column(Array(record.bytes[key.start..<key.end]), record.line)
            try add(member.value, column: column, to: &record)
            expected = column + 1
        }
    }

    private mutating func add(_ value: Cell?, column: Int, to record: inout Record) throws(LeibrixError) {
        guard lastRows[column] != row else {
            let name = sqlIdentifier(String(decoding: keys[column], as: UTF8.self))
            throw .malformed(line: record.line, "an object has the key \(name) twice", hint: "Correct the file.")
        }
        lastRows[column] = row
        guard var cell = value else { return }
        if cell.hasEscapes { JSONCursor.unescape(&cell, &record.bytes) }
        cell.column = column
        record.cells.append(cell)
    }

    private mutating func column(_ key: [UInt8], _ line: Int) throws(LeibrixError) -> Int {
        if let known = columns[key] { return known }
        guard keys.count < TextFileLimits.columnsMax else { throw FileLayout.tooManyColumns.at(line: line) }
        columns[key] = keys.count
        keys.append(key)
        lastRows.append(0)
        return keys.count - 1
    }
}
