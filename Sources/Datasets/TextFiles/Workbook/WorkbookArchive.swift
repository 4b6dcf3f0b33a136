// A workbook's ZIP container, and the relationships that lead from one of its parts to others (ECMA-376, part 2).
internal import Base
internal import CWorkbook
internal import Catalog
internal import DuckDBKit

@safe
final class WorkbookArchive {
    struct Relationship {
        let id: String
        /// The last step of its URI, which the strict and the transitional format share: `worksheet`.
        let type: String
        let part: String
    }

    static let damaged = LeibrixError(
        .invalidValue, "it is not a complete .xlsx workbook: it is cut, damaged or protected by a password",
        hint: "Save it again as .xlsx, without a password. If it is still being written, it is loaded when complete.")

    let handle: OpaquePointer
    private let source: ArchiveSource
    /// Indexes by `key`.
    private var entries: [String: Int] = [:]

    init(_ file: ReadableFile) throws(LeibrixError) {
        let source = ArchiveSource(file)
        let context = unsafe Unmanaged.passUnretained(source).toOpaque()
        guard let opened = unsafe lbx_archive_open(readArchive, context, UInt64(file.size)) else {
            throw source.failure ?? Self.damaged
        }
        unsafe handle = opened
        self.source = source
        let count = unsafe lbx_archive_count(opened)
        for index in 0..<count {
            guard let name = unsafe lbx_archive_name(opened, index) else { throw Self.damaged }
            let text = unsafe String(cString: name)
            entries[Self.key(text)] = index
        }
    }

    deinit { unsafe lbx_archive_close(handle) }

    /// Why a part cannot be read: the file's own error, or else damage.
    var failure: LeibrixError { source.failure ?? Self.damaged }

    /// nil where the archive has no such part.
    func reader(of part: String) throws(LeibrixError) -> XMLReader? {
        guard let index = entries[Self.key(part)] else { return nil }
        return try XMLReader(self, entry: index)
    }

    /// Of the package itself where `part` is empty.
    func relationships(of part: String) throws(LeibrixError) -> [Relationship] {
        let steps = part.split(separator: "/").map(String.init)
        let folder = steps.dropLast().joined(separator: "/")
        guard let xml = try reader(of: "\(folder)/_rels/\(steps.last ?? "").rels") else { return [] }
        var found: [Relationship] = []
        while try xml.next() {
            guard xml.starts("Relationship"), let id = xml["Id"], let target = xml["Target"],
                let type = xml["Type"]?.split(separator: "/").last, xml["TargetMode"] != "External"
            else { continue }
            guard found.count < TextFileLimits.workbookItemsMax else { throw XMLReader.tooComplex }
            let path = target.hasPrefix("/") ? target : "\(folder)/\(target)"
            found.append(Relationship(id: id, type: String(type), part: Self.normalized(path)))
        }
        return found
    }

    /// Some writers separate folders by backslashes.
    private static func normalized(_ path: String) -> String {
        var steps: [Substring] = []
        for step in path.split(whereSeparator: { $0 == "/" || $0 == "\\" }) where step != "." {
            if step == ".." { _ = steps.popLast() } else { steps.append(step) }
        }
        return steps.joined(separator: "/")
    }

    private static func key(_ path: String) -> String {
        PercentEncoding.lenientlyDecoded(normalized(path)).lowercased()
    }
}

/// libzip asks for a few kilobytes at a time, and each read of an object is a request.
private final class ArchiveSource {
    private static let windowBytes = 1 << 20

    private let file: ReadableFile
    private var window: [UInt8] = []
    private var windowStart = 0
    private(set) var failure: LeibrixError?

    init(_ file: ReadableFile) { self.file = file }

    /// nil after a failure.
    func read(_ count: Int, at offset: Int) -> ArraySlice<UInt8>? {
        let count = min(count, file.size - offset)
        guard count > 0 else { return [] }
        if offset < windowStart || offset + count > windowStart + window.count {
            do throws(LeibrixError) { window = try file.read(max(count, Self.windowBytes), at: offset) } catch {
                failure = error
                return nil
            }
            windowStart = offset
        }
        return window.dropFirst(offset - windowStart).prefix(count)
    }
}

private func readArchive(
    _ context: UnsafeMutableRawPointer?, _ buffer: UnsafeMutablePointer<UInt8>?, _ count: Int, _ offset: UInt64
) -> Int64 {
    let source = unsafe Unmanaged<ArchiveSource>.fromOpaque(context!).takeUnretainedValue()
    guard let bytes = source.read(count, at: Int(clamping: offset)) else { return -1 }
    _ = unsafe UnsafeMutableBufferPointer(start: buffer, count: count).update(fromContentsOf: bytes)
    return Int64(bytes.count)
}
