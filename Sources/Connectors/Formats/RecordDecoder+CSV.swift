// RFC 4180: fields between delimiters, in quotes where they hold one, a quote in quotes doubled. What people's programs make of that is found out
// from the line of names: what separates fields, whether a blank stands behind it, and what stands above.
internal import Base
internal import Columnar
internal import PostgresInput

/// How a file is read, as its header has told.
struct CSVReading {
    var style: RecordFormat.CSVStyle
    /// Blanks before a field are no part of it.
    var skipsBlanks = false
    /// Lines up to the names, and those of them that say something else.
    var line = 0
    var linesAbove = 0
    var firstLine = ""
    var numbers: NumberSpelling

    init(_ style: RecordFormat.CSVStyle) {
        self.style = style
        numbers = NumberSpelling(mark: style.decimal)
    }
}

extension RecordDecoder {
    /// Looks whether a line names the columns. Throws when it names others too, or when too many do not.
    func findHeader(_ bytes: [UInt8], _ range: Range<Int>) throws(LeibrixError) {
        let given = csv.style.delimiter
        for delimiter in [given] + TableHeader.separators where delimiter == given || given == 44 {
            csv.style.delimiter = delimiter
            guard let found = TableHeader(fieldTexts(bytes, range), columns: fields.map(\.name)) else { continue }
            guard found.unknown.isEmpty || found.missing.isEmpty || ignoresUnknown else {
                throw LeibrixError(
                    .streamSchema, "line \(csv.line) names \(Self.list(found.unknown)), which is no column, and nothing for \(Self.list(found.missing))",
                    hint: "Columns are: \(fields.map(\.name).joined(separator: ", ")).")
            }
            header = found.places.map { $0 ?? -1 }
            extra = found.unknown
            csv.skipsBlanks = found.hasBlanks
            return
        }
        csv.style.delimiter = given
        if csv.linesAbove == 0 { csv.firstLine = String(decoding: bytes[range].prefix(200), as: UTF8.self) }
        csv.linesAbove += 1
        if csv.linesAbove > TableHeader.linesAboveMax { throw noHeader() }
    }

    private static func list(_ names: [String]) -> String {
        names.prefix(5).map { "\"\($0)\"" }.joined(separator: ", ") + (names.count > 5 ? " and more" : "")
    }

    func noHeader() -> LeibrixError {
        LeibrixError(
            .streamSchema, "the first line names none of the source's columns", detail: "It reads: \(csv.firstLine)",
            hint: "For files without a line of names say header = false.")
    }

    private func fieldTexts(_ bytes: [UInt8], _ range: Range<Int>) -> [String] {
        var names: [String] = []
        var at = range.lowerBound
        while at <= range.upperBound, let field = try? field(bytes, &at, range.upperBound) {
            names.append(String(decoding: field.isScratch ? scratch[...] : bytes[field.range], as: UTF8.self))
        }
        return names
    }

    func readCSV(_ bytes: [UInt8], _ range: Range<Int>, _ builder: BatchBuilder) throws(RecordFault) {
        guard let header else { return }
        var at = range.lowerBound
        var place = 0
        while at <= range.upperBound {
            let field = try field(bytes, &at, range.upperBound)
            let text = field.isScratch ? scratch[...] : bytes[field.range]
            guard place < header.count else {
                // Spreadsheets leave separators behind the last column.
                if text.isEmpty { continue }
                throw RecordFault("the line has more fields than the \(header.count) columns")
            }
            let column = header[place]
            place += 1
            if column < 0 { continue }
            if !field.isQuoted, text.elementsEqual(csv.style.null.utf8) { continue }
            if fields[column].type == .varchar, !field.isScratch {
                do throws(Misfit) { try builder.set(column, text: bytes, field.range) } catch { throw .misfit(error, fields[column], text) }
            } else {
                try set(column, text, builder)
            }
        }
        guard place == header.count else { throw RecordFault("the line has \(place) fields, and there are \(header.count) columns") }
    }

    private func set(_ column: Int, _ text: ArraySlice<UInt8>, _ builder: BatchBuilder) throws(RecordFault) {
        var value = Array(text)
        let type = fields[column].type.base
        if type != .varchar {
            value = Array(text.drop { $0 == 32 })
            while value.last == 32 { value.removeLast() }
            if value.isEmpty, csv.style.null.isEmpty { return }
        }
        var hint = ""
        switch type {
        case .varchar, .boolean, .time: break
        case .date, .timestamp, .timestampTZ:
            let written = String(decoding: value, as: UTF8.self)
            if let iso = DateSpelling.iso(written, isDayFirst: csv.style.dates.map { $0 == .dayFirst }) {
                value = Array(iso.utf8)
            } else if csv.style.dates == nil, DateSpelling.iso(written, isDayFirst: true) != nil {
                hint = ": say what comes first in it, dates = 'dmy' or 'mdy'"
            }
        default:
            do throws(NumberSpelling.Doubt) { value = try csv.numbers.plain(value[...]) ?? value } catch {
                throw RecordFault(error.reason + ": say decimal = ',' or '.'")
            }
        }
        do throws(Misfit) { try builder.set(column, text: value, value.indices) } catch {
            var fault = RecordFault.misfit(error, fields[column], text)
            fault.reason += hint
            throw fault
        }
    }

    /// The field at `at`, which moves behind its delimiter (beyond the end after the last one).
    private func field(_ bytes: [UInt8], _ at: inout Int, _ end: Int) throws(RecordFault) -> (range: Range<Int>, isQuoted: Bool, isScratch: Bool) {
        let style = csv.style
        if csv.skipsBlanks { while at < end, bytes[at] == 32 { at += 1 } }
        guard at < end, bytes[at] == style.quote else {
            let start = at
            while at < end, bytes[at] != style.delimiter { at += 1 }
            defer { at += 1 }
            return (start..<at, false, false)
        }
        at += 1
        let start = at
        var isScratch = false
        scratch.removeAll(keepingCapacity: true)
        while at < end {
            if bytes[at] == style.quote {
                guard at + 1 < end, bytes[at + 1] == style.quote else { break }
                if !isScratch { scratch.append(contentsOf: bytes[start..<at]) }
                isScratch = true
                at += 1
            }
            if isScratch { scratch.append(bytes[at]) }
            at += 1
        }
        guard at < end else { throw RecordFault("a quoted field has no end") }
        let range = start..<at
        while at < end, bytes[at] != style.delimiter { at += 1 }
        at += 1
        return (range, true, isScratch)
    }
}
