// An .xlsx file (ECMA-376, part 1, section 18): its sheets, and the styles and strings that their cells refer to.
public import Base
public import DuckDBKit
internal import Platform

/// The names of a workbook's sheets, in their order.
public struct SheetNames: Sendable {
    /// Those that have values.
    public var filled: [String] = []
    public var empty: [String] = []
}

public struct Workbook {
    private static let sheetNames = Lock<[String: SheetNames]>([:])
    private static let rememberedMax = 10_000
    /// A sheet with more different texts than this is taken to have one that is not blank.
    private static let blankTextsMax = 8

    static func forgetAll() { sheetNames.withLock { $0 = [:] } }

    private let archive: WorkbookArchive
    private let links: [WorkbookArchive.Relationship]
    private var sheets: [(name: String, part: String)] = []
    private(set) var countsFrom1904 = false

    /// `version` changes when the file does. Blocks.
    public static func sheets(of path: String, version: String, _ connection: Connection) throws(LeibrixError)
        -> SheetNames
    {
        if let known = sheetNames.withLock({ $0[version] }) { return known }
        var names = SheetNames()
        do throws(LeibrixError) {
            let workbook = try Workbook(path, connection)
            for (name, _) in workbook.sheets {
                if try workbook.hasValues(name) { names.filled.append(name) } else { names.empty.append(name) }
            }
        } catch { throw error.located(in: path) }
        sheetNames.withLock { [names] known in
            if known.count >= rememberedMax { known = [:] }
            known[version] = names
        }
        return names
    }

    init(_ path: String, _ connection: Connection) throws(LeibrixError) {
        archive = try WorkbookArchive(ReadableFile(path, connection))
        let main = try archive.relationships(of: "").first { $0.type == "officeDocument" }?.part ?? "xl/workbook.xml"
        links = try archive.relationships(of: main)
        guard let xml = try archive.reader(of: main) else { throw WorkbookArchive.damaged }
        // Sheets that are charts have no cells.
        let worksheets = links.filter { $0.type == "worksheet" }
        let parts = Dictionary(worksheets.map { ($0.id, $0.part) }) { first, _ in first }
        while try xml.next() {
            if xml.starts("workbookPr"), ["1", "true"].contains(xml["date1904"]) { countsFrom1904 = true }
            guard xml.starts("sheet"), let name = xml["name"], let part = parts[xml["id"] ?? ""] else { continue }
            guard sheets.count < TextFileLimits.workbookItemsMax else { throw XMLReader.tooComplex }
            sheets.append((name, part))
        }
        guard !sheets.isEmpty else { throw WorkbookArchive.damaged }
    }

    func cells(of sheet: String) throws(LeibrixError) -> SheetCells {
        guard let part = sheets.first(where: { $0.name == sheet })?.part, let xml = try archive.reader(of: part) else {
            throw WorkbookArchive.damaged
        }
        return SheetCells(xml)
    }

    /// A sheet of charts may have cells with blank text. Shared strings are read only where nothing else tells.
    private func hasValues(_ sheet: String) throws(LeibrixError) -> Bool {
        var (reader, shared) = (try cells(of: sheet), Set<[UInt8]>())
        while try reader.next() {
            if reader.storage == .sharedString {
                shared.insert(reader.value)
                if shared.count > Self.blankTextsMax { return true }
            } else if reader.value.contains(where: { $0 > Byte.space }) {
                return true
            }
        }
        guard !shared.isEmpty else { return false }
        let strings = try sharedStrings()
        return shared.contains { index in
            let text = Int(String(decoding: index, as: UTF8.self)).flatMap { strings[$0] }
            return text?.contains { $0 > Byte.space } ?? true
        }
    }

    /// Some writers leave out the relationship, and rely on the usual name.
    private func reader(ofType type: String) throws(LeibrixError) -> XMLReader? {
        try archive.reader(of: links.first { $0.type == type }?.part ?? "xl/\(type).xml")
    }

    /// The format of each cell style.
    func formats() throws(LeibrixError) -> [CellFormat] {
        guard let xml = try reader(ofType: "styles") else { return [] }
        var (custom, styles, isInCellStyles): ([Int: CellFormat], [CellFormat], Bool) = ([:], [], false)
        while try xml.next(), !xml.ends("cellXfs") {
            let id = xml["numFmtId"].flatMap { Int($0) } ?? 0
            if xml.starts("numFmt") { custom[id] = CellFormat(code: xml["formatCode"] ?? "") }
            if xml.starts("cellXfs") { isInCellStyles = true }
            if xml.starts("xf"), isInCellStyles { styles.append(custom[id] ?? CellFormat(builtIn: id)) }
            guard max(custom.count, styles.count) <= TextFileLimits.workbookItemsMax else { throw XMLReader.tooComplex }
        }
        // The checksum comes last.
        while try xml.next() {}
        return styles
    }

    func sharedStrings() throws(LeibrixError) -> SharedStrings { try SharedStrings(reader(ofType: "sharedStrings")) }
}

/// The texts that cells refer to by number.
struct SharedStrings {
    private var bytes: [UInt8] = []
    /// Where each begins in `bytes`, and where the last ends.
    private var bounds: [Int] = [0]

    init(_ xml: XMLReader?) throws(LeibrixError) {
        while let xml, try xml.next() {
            guard xml.starts("si") else { continue }
            try xml.readString("si", into: &bytes)
            bounds.append(bytes.count)
        }
    }

    subscript(index: Int) -> ArraySlice<UInt8>? {
        index >= 0 && index < bounds.count - 1 ? bytes[bounds[index]..<bounds[index + 1]] : nil
    }
}
