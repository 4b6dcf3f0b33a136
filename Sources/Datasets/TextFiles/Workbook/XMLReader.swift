internal import Base
internal import CWorkbook

/// The tags and texts of one part of a workbook, one after the other. Names have no namespace prefix.
@safe
final class XMLReader {
    /// As in lbx_workbook.h, which has the layout of `events`.
    private enum Event: UInt8 {
        case start = 1
        case end, text
    }

    static let tooComplex = LeibrixError(
        .limitExceeded,
        "the workbook passes a limit of its XML: \(TextFileLimits.xmlTagBytesMax >> 20) MB in a tag, "
            + "\(TextFileLimits.xmlDepthMax) levels, or \(TextFileLimits.workbookItemsMax) sheets, parts or styles",
        hint: "Save the sheet as CSV.")
    static let tooLarge = LeibrixError(
        .limitExceeded,
        "a part of the workbook unpacks to more than \(TextFileLimits.workbookPartBytesMax >> 30) GB, the limit",
        hint: "Save the sheet as CSV.")

    private let archive: WorkbookArchive
    private let handle: OpaquePointer
    private var events: [UInt8] = []
    private var position = 0
    private var event = Event.end
    /// The current event's name or text.
    private var content = 0..<0

    init(_ archive: WorkbookArchive, entry: Int) throws(LeibrixError) {
        let limits = lbx_part_limits(
            bytes: UInt64(TextFileLimits.workbookPartBytesMax), token_bytes: UInt64(TextFileLimits.xmlTagBytesMax),
            depth: UInt32(TextFileLimits.xmlDepthMax))
        guard let opened = unsafe lbx_part_open(archive.handle, entry, limits) else { throw archive.failure }
        unsafe handle = opened
        self.archive = archive
    }

    deinit { unsafe lbx_part_close(handle) }

    /// False at the end.
    func next() throws(LeibrixError) -> Bool {
        if position == events.count, try !refill() { return false }
        event = Event(rawValue: events[position]) ?? .text
        content = string(at: position + 1)
        position = content.upperBound + 1
        guard event == .start else { return true }
        while events[position] != 0 { position = string(at: string(at: position).upperBound + 1).upperBound + 1 }
        position += 1
        return true
    }

    private func refill() throws(LeibrixError) -> Bool {
        let size = unsafe Int(lbx_part_next(handle))
        if size == LBX_PART_TOO_LARGE.rawValue { throw Self.tooLarge }
        if size == LBX_PART_TOO_COMPLEX.rawValue { throw Self.tooComplex }
        guard size >= 0 else { throw archive.failure }
        events = unsafe Array(UnsafeBufferPointer(start: lbx_part_events(handle), count: size))
        position = 0
        return size > 0
    }

    private func string(at start: Int) -> Range<Int> {
        var end = start
        while events[end] != 0 { end += 1 }
        return start..<end
    }

    private func spells(_ word: String, in range: Range<Int>) -> Bool {
        guard word.utf8.count == range.count else { return false }
        var at = range.lowerBound
        for byte in word.utf8 {
            if events[at] != byte { return false }
            at += 1
        }
        return true
    }

    func starts(_ name: String) -> Bool { event == .start && spells(name, in: content) }
    func ends(_ name: String) -> Bool { event == .end && spells(name, in: content) }

    /// An attribute of the current start tag.
    subscript(attribute: String) -> String? {
        var at = content.upperBound + 1
        while event == .start, events[at] != 0 {
            let name = string(at: at)
            let value = string(at: name.upperBound + 1)
            if spells(attribute, in: name) { return String(decoding: events[value], as: UTF8.self) }
            at = value.upperBound + 1
        }
        return nil
    }

    /// From a start tag to the first end tag: appends the text between them.
    func readText(into text: inout [UInt8]) throws(LeibrixError) {
        while try next(), event != .end {
            if event == .text { text += events[content] }
        }
    }

    /// From the start tag of a shared or inline string to its end tag: appends its runs, without phonetic text.
    func readString(_ element: String, into text: inout [UInt8]) throws(LeibrixError) {
        var isPhonetic = false
        while try next(), !ends(element) {
            if starts("t"), !isPhonetic { try readText(into: &text) }
            if starts("rPh") || ends("rPh") { isPhonetic = event == .start }
        }
    }
}
