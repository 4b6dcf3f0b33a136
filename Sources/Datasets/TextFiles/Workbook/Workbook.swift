// What DuckDB's extension does not tell about an .xlsx file (ECMA-376, part 1, section 18): the names of its sheets, how
// far their values reach, and which numbers are dates. Left to itself, the extension takes a table's width from its
// title and each column's type from its first cell.
public import Base
public import DuckDBKit
internal import Platform

public struct Workbook {
    private static let sheetNames = Lock<[String: [String]]>([:])
    private static let rememberedMax = 10_000

    private let archive: ZipArchive
    private var sheets: [(name: String, part: String)] = []
    private var countsFrom1904 = false

    /// The sheets that have values, in their order. `version` changes when the file does. Blocks.
    public static func sheets(of path: String, version: String, _ connection: Connection) throws(LeibrixError)
        -> [String]
    {
        if let known = sheetNames.withLock({ $0[version] }) { return known }
        var names: [String] = []
        do throws(LeibrixError) {
            let workbook = try Workbook(path, connection)
            for sheet in workbook.sheets where try workbook.hasValues(sheet.part) { names.append(sheet.name) }
        } catch { throw error.located(in: path) }
        sheetNames.withLock { [names] known in
            if known.count >= rememberedMax { known = [:] }
            known[version] = names
        }
        return names
    }

    init(_ path: String, _ connection: Connection) throws(LeibrixError) {
        archive = try ZipArchive(ReadableFile(path, connection))
        try archive.checkSizes()
        guard var book = try archive.tags(of: "xl/workbook.xml"),
            var links = try archive.tags(of: "xl/_rels/workbook.xml.rels")
        else { throw ZipArchive.damaged }
        var parts: [String: String] = [:]
        while try links.next() {
            guard let id = links["Id"], let target = links["Target"], links["Type"]?.hasSuffix("/worksheet") == true
            else { continue }
            parts[id] = target.hasPrefix("/") ? String(target.dropFirst()) : "xl/" + target
        }
        while try book.next() {
            if book.name == "workbookPr", ["1", "true"].contains(book["date1904"]) { countsFrom1904 = true }
            if book.name == "sheet", let name = book["name"], let part = parts[book["id"] ?? ""] {
                sheets.append((name, part))
            }
        }
    }

    private func hasValues(_ part: String) throws(LeibrixError) -> Bool {
        guard var tags = try archive.tags(of: part) else { throw ZipArchive.damaged }
        while try tags.next() {
            if tags.hasText, tags.name == "v" || tags.name == "t" { return true }
        }
        return false
    }

    /// Without a name, of the first sheet that has values.
    func survey(sheet name: String?) throws(LeibrixError) -> SheetSurvey {
        for sheet in sheets where name ?? sheet.name == sheet.name {
            guard let tags = try archive.tags(of: sheet.part) else { throw ZipArchive.damaged }
            let survey = try SheetSurvey(sheet.name, tags, styles: styles(), countsFrom1904: countsFrom1904)
            if name != nil || survey.lastRow > 0 { return survey }
        }
        throw LeibrixError(.invalidValue, "the workbook has no such sheet, or only empty ones", hint: "Fill a sheet.")
    }

    /// How each cell style shows a number.
    private func styles() throws(LeibrixError) -> [SheetSurvey.Kind] {
        guard var tags = try archive.tags(of: "xl/styles.xml") else { return [] }
        var (formats, styles, isInCellStyles): ([Int: SheetSurvey.Kind], [SheetSurvey.Kind], Bool) = ([:], [], false)
        while try tags.next(), tags.name != "/cellXfs" {
            let id = tags["numFmtId"].flatMap { Int($0) } ?? 0
            if tags.name == "numFmt" { formats[id] = Self.kind(ofFormat: tags["formatCode"] ?? "") }
            if tags.name == "cellXfs" { isInCellStyles = true }
            if tags.name == "xf", isInCellStyles { styles.append(formats[id] ?? Self.kind(ofBuiltIn: id)) }
        }
        return styles
    }

    private static func kind(ofBuiltIn id: Int) -> SheetSurvey.Kind {
        switch id {
        case 14...17, 27...31, 36, 50...58: .date
        case 18...21, 32...35, 45, 47: .time
        case 22: .timestamp
        case 46: .duration
        default: .number
        }
    }

    private static func kind(ofFormat code: String) -> SheetSurvey.Kind {
        let code = code.lowercased()
        if ["[h", "[m]", "[mm]", "[s"].contains(where: { code.contains($0) }) { return .duration }
        var (letters, closing, isLiteral): (Set<Character>, Character?, Bool) = ([], nil, false)
        for character in code {
            if exchange(&isLiteral, with: false) { continue }
            if closing != nil {
                if character == closing { closing = nil }
            } else if character == "\"" || character == "[" {
                closing = character == "[" ? "]" : character
            } else {
                isLiteral = "\\_*".contains(character)
                letters.insert(character)
            }
        }
        guard !letters.contains("#") else { return .number }
        let hasTime = !letters.isDisjoint(with: "hs")
        if !letters.isDisjoint(with: "dy") { return hasTime ? .timestamp : .date }
        return hasTime ? .time : letters.contains("m") ? .date : .number
    }
}
