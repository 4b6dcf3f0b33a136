// One JSON object a record (RFC 8259), members straight into columns: no tree is built. Columns without a member are NULL, and of equal names the
// last holds. Members that are no column are passed over, unless a column has none: it may be the one that was misspelt.
internal import Base
internal import Columnar
internal import PostgresInput

extension RecordDecoder {
    func readJSON(_ bytes: [UInt8], _ range: Range<Int>, _ builder: BatchBuilder) throws(RecordFault) {
        var reader = JSONLineReader(bytes, range)
        try reader.expect(UInt8(ascii: "{"), "an object")
        if reader.takes(UInt8(ascii: "}")) { return try reader.finish() }
        var expected = 0
        var unknown: Range<Int>?
        var allUnknown: [ArraySlice<UInt8>] = []
        // By column, the first 64 of them.
        var seen: UInt64 = 0
        repeat {
            let start = reader.at
            let column = try column(&reader, bytes, expected)
            if let column { seen |= 1 << UInt64(column) } else if unknown == nil { unknown = start..<reader.at }
            if column == nil, spelling != nil { allUnknown.append(bytes[start..<reader.at]) }
            try reader.expect(UInt8(ascii: ":"), "':'")
            if let column { expected = column + 1 }
            try value(&reader, bytes, column, builder)
        } while reader.takes(UInt8(ascii: ","))
        try reader.expect(UInt8(ascii: "}"), "'}'")
        try reader.finish()
        if let spelling, !allUnknown.isEmpty {
            let missing = fields.indices.prefix(64).filter { seen & (1 << UInt64($0)) == 0 }
            guard let (member, column) = spelling.suspect(among: allUnknown, missing: missing) else { return }
            return try passOver(member, missing: column)
        }
        if let unknown { try passOver(bytes[unknown], missing: fields.indices.prefix(64).first { seen & (1 << UInt64($0)) == 0 }) }
    }

    /// A member that is no column; `missing` is a column without one. Remembers the first.
    private func passOver(_ member: ArraySlice<UInt8>, missing: Int?) throws(RecordFault) {
        let isRefused = missing != nil && !ignoresUnknown
        guard isRefused || extra.isEmpty else { return }
        let name = String(decoding: member, as: UTF8.self).split(whereSeparator: { " \t,".contains($0) }).joined(separator: " ")
        if isRefused, let missing { throw RecordFault("\(name) is no column, and column \"\(fields[missing].name)\" has no member") }
        extra = [String(name.dropFirst().dropLast())]
    }

    private func column(_ reader: inout JSONLineReader, _ bytes: [UInt8], _ expected: Int) throws(RecordFault) -> Int? {
        let (range, hasEscapes) = try reader.string()
        if !hasEscapes { return names.find(bytes, range, expected: expected) }
        try reader.unescape(range, into: &scratch)
        return names.find(scratch, scratch.indices, expected: expected)
    }

    private func value(_ reader: inout JSONLineReader, _ bytes: [UInt8], _ column: Int?, _ builder: BatchBuilder) throws(RecordFault) {
        let (kind, range, hasEscapes) = try reader.value(depth: 0)
        guard let column else { return }
        if kind == .string, hasEscapes {
            try reader.unescape(range, into: &scratch)
        }
        if let intercept {
            let token = JSONToken(kind: kind, bytes: kind == .string && hasEscapes ? scratch[...] : bytes[range])
            switch try intercept(column, token) {
            case .standard: break
            case .skip: return
            case .value(let value):
                do throws(Misfit) { return try builder.set(column, value) } catch {
                    throw .misfit(error, fields[column], bytes[range])
                }
            }
        }
        do throws(Misfit) {
            switch kind {
            case .null: builder.setNull(column)
            case .word: try builder.set(column, bytes[range.lowerBound] == UInt8(ascii: "t"))
            case .number: try builder.setNumber(column, bytes, range)
            case .string where hasEscapes: try builder.set(column, text: scratch, scratch.indices)
            case .string: try builder.set(column, text: bytes, range)
            case .nested: try builder.setNested(column, bytes, range)
            }
        } catch {
            // Sinks write JSON as a string. One that holds none stands for itself.
            if kind == .string, fields[column].type == .json, (try? builder.set(column, text: bytes, range.lowerBound - 1..<range.upperBound + 1)) != nil {
                return
            }
            if kind == .string, [.date, .timestamp, .timestampTZ].contains(fields[column].type.base),
                let iso = DateSpelling.iso(String(decoding: hasEscapes ? scratch[...] : bytes[range], as: UTF8.self)),
                (try? builder.set(column, text: Array(iso.utf8), 0..<iso.utf8.count)) != nil
            {
                return
            }
            throw .misfit(error, fields[column], bytes[range])
        }
    }
}

extension BatchBuilder {
    /// A number is no truth value, date, time or bytes.
    fileprivate func setNumber(_ column: Int, _ bytes: [UInt8], _ range: Range<Int>) throws(Misfit) {
        switch types[column].base {
        case .boolean, .date, .time, .timestamp, .timestampTZ, .uuid, .blob: throw .type
        default: try set(column, text: bytes, range)
        }
    }

    /// Objects and arrays stay JSON text.
    fileprivate func setNested(_ column: Int, _ bytes: [UInt8], _ range: Range<Int>) throws(Misfit) {
        guard types[column].base == .varchar else { throw .type }
        try set(column, text: bytes, range)
    }
}
