// The fields of a CSV line into a source's columns, by the names of its header.
internal import Base
internal import Columnar
internal import PostgresInput

/// How a file is read, as its header has told.
struct CSVReading {
    var style: RecordFormat.CSVStyle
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
        if let found = splitter.header(bytes, range, columns: fields.map(\.name)) {
            guard found.unknown.isEmpty || found.missing.isEmpty || ignoresUnknown else {
                throw LeibrixError(
                    .streamSchema,
                    "line \(csv.line) names \(TableHeader.listed(found.unknown)), which is no column, and nothing for \(TableHeader.listed(found.missing))",
                    hint: "Columns are: \(fields.map(\.name).joined(separator: ", ")).")
            }
            header = found.places.map { $0 ?? -1 }
            extra = found.unknown
            missing = found.missing
            return
        }
        if csv.linesAbove == 0 { csv.firstLine = String(decoding: bytes[range].prefix(200), as: UTF8.self) }
        csv.linesAbove += 1
        if csv.linesAbove > TableHeader.linesAboveMax { throw noHeader() }
    }

    func noHeader() -> LeibrixError {
        LeibrixError(
            .streamSchema, "the first line names none of the source's columns", detail: "It reads: \(csv.firstLine)",
            hint: "For files without a line of names say header = false.")
    }

    func readCSV(_ bytes: [UInt8], _ range: Range<Int>, _ builder: BatchBuilder) throws(RecordFault) {
        guard let header else { return }
        var at = range.lowerBound
        var place = 0
        while at <= range.upperBound {
            guard let field = splitter.field(bytes, &at, range.upperBound, scratch: &scratch) else { throw RecordFault("a quoted field has no end") }
            let text = field.range.map { bytes[$0] } ?? scratch[...]
            guard place < header.count else {
                // Spreadsheets leave separators behind the last column.
                if text.isEmpty { continue }
                throw RecordFault("the line has more fields than the \(header.count) columns")
            }
            let column = header[place]
            place += 1
            if column < 0 { continue }
            if !field.isQuoted, text.elementsEqual(csv.style.null.utf8) { continue }
            if fields[column].type == .varchar {
                do throws(Misfit) { try builder.set(column, text: field.range == nil ? scratch : bytes, text.indices) } catch {
                    throw .misfit(error, fields[column], text)
                }
            } else {
                try set(column, text, builder)
            }
        }
        guard place == header.count else { throw RecordFault("the line has \(place) fields, and there are \(header.count) columns") }
    }

    private func set(_ column: Int, _ text: ArraySlice<UInt8>, _ builder: BatchBuilder) throws(RecordFault) {
        var value = Array(text)
        let type = fields[column].type.followed.base
        if type != .varchar {
            value = Array(text.drop { $0 == 32 })
            while value.last == 32 { value.removeLast() }
            if value.isEmpty, csv.style.null.isEmpty { return }
        }
        var hint = ""
        switch type {
        case .varchar, .boolean, .time, .uuid, .blob, .interval: break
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
}
