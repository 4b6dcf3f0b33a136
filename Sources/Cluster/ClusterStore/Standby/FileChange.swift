// One change of a home's files, as it goes to the standby. A frame of the link holds any number of them.
//
//   offset  bytes  what (most significant byte first)
//   0       1      kind
//   1       8      offset in the file
//   9       4      p: bytes of the path
//   13      4      n: bytes of data
//   17      p      the path below the copy's folder, with its leading slash
//   17 + p  n      what is written; or the new path
internal import Base
internal import Platform

struct FileChange {
    enum Kind: UInt8 {
        case createDirectory = 1
        case create, write, dataSync, sync, rename, remove, syncDirectory
        /// The first copy is whole and durable.
        case complete
    }

    private static let headBytes = 17

    let kind: Kind
    let path: String
    let offset: Int
    let data: [UInt8]

    init(_ kind: Kind, _ path: String = "", offset: Int = 0, data: [UInt8] = []) {
        (self.kind, self.path, self.offset, self.data) = (kind, path, offset, data)
    }

    func append(to frame: inout [UInt8]) {
        for (number, bytes) in [(Int(kind.rawValue), 1), (offset, 8), (path.utf8.count, 4), (data.count, 4)] {
            for byte in (0..<bytes).reversed() { frame.append(UInt8(truncatingIfNeeded: number >> (byte * 8))) }
        }
        frame += path.utf8
        frame += data
    }

    /// Throws `protocolViolation`.
    static func decode(_ frame: [UInt8]) throws(LeibrixError) -> [FileChange] {
        var changes: [FileChange] = []
        var start = 0
        func number(_ at: Int, _ bytes: Int) -> Int { frame[start + at..<start + at + bytes].reduce(0) { $0 << 8 | Int($1) } }
        while start < frame.count {
            guard frame.count - start >= headBytes, let kind = Kind(rawValue: frame[start]) else { throw malformed }
            let (offset, pathEnd) = (number(1, 8), start + headBytes + number(9, 4))
            let end = pathEnd + number(13, 4)
            guard end <= frame.count, (0...Int.max / 2).contains(offset) else { throw malformed }
            changes.append(FileChange(kind, try path(frame[start + headBytes..<pathEnd]), offset: offset, data: Array(frame[pathEnd..<end])))
            start = end
        }
        return changes
    }

    private static let malformed = LeibrixError(.protocolViolation, "a change of a home's files cannot be read", hint: "Bring all workers to one release.")

    private static func path(_ bytes: ArraySlice<UInt8>) throws(LeibrixError) -> String {
        let slash = UInt8(ascii: "/")
        guard bytes.first ?? slash == slash, !bytes.contains(0), !bytes.split(separator: slash).contains(ArraySlice("..".utf8)) else { throw malformed }
        return String(decoding: bytes, as: UTF8.self)
    }

    func apply(in folder: String) throws(LeibrixError) {
        let whole = folder + path
        switch kind {
        case .createDirectory:
            try Files.createDirectory(whole)
            try Files.syncDirectory(of: whole)
        case .create: _ = try File(whole, .create)
        case .write: try unsafe File(whole, .write).write(data.span.bytes, at: offset)
        case .dataSync: try File(whole, .write).dataSync()
        case .sync: try File(whole, .write).sync()
        case .rename: try Files.move(whole, to: folder + Self.path(data[...]))
        case .remove: try Files.removeTree(whole)
        case .syncDirectory: try Files.syncDirectory(of: whole + "/.")
        case .complete: break
        }
    }
}
