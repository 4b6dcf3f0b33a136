// Feeds a standby from files that nobody changes. MirroredDisk does the same beside running engines.
internal import Base
internal import Platform

/// What a new copy of a home has at one path.
package enum CopiedFile: Sendable, Equatable {
    case folder
    case file(path: String, bytes: Int)
    case text(String)

    package var bytes: Int {
        switch self {
        case .folder: 0
        case .file(_, let bytes): bytes
        case .text(let text): text.utf8.count
        }
    }
}

struct CopySender {
    /// For one frame, which may end with the sync of a large file.
    static let timeoutMS: Int = 120_000
    /// A frame holds less than two pieces, and a link takes 8 MiB.
    private static let pieceBytes: Int = 2 << 20

    private let link: BlockingLink
    private var frame: [UInt8] = []

    init(_ link: BlockingLink) { self.link = link }

    /// Paths begin with a slash. Blocks.
    mutating func send(_ files: [String: CopiedFile], _ didSend: (Int) -> Void) throws(LeibrixError) {
        // A folder sorts before what is in it.
        for (path, file) in files.sorted(by: { $0.key.utf8.lexicographicallyPrecedes($1.key.utf8) }) {
            try add(FileChange(file == .folder ? .createDirectory : .create, path))
            switch file {
            case .folder: continue
            case .text(let text):
                try send(text.utf8.count, to: path, didSend) { Array(text.utf8.dropFirst($0).prefix(Self.pieceBytes)) }
            case .file(let source, let bytes):
                try send(bytes, to: path, didSend) { (offset) throws(LeibrixError) in
                    try File(source, .read).read(Self.pieceBytes, at: offset)
                }
            }
        }
        for path in files.filter({ $0.value == .folder }).keys + [""] { try add(FileChange(.syncDirectory, path)) }
        FileChange(.complete).append(to: &frame)
        try link.answer(to: frame)
    }

    private mutating func send(
        _ bytes: Int, to path: String, _ didSend: (Int) -> Void, piece: (_ offset: Int) throws(LeibrixError) -> [UInt8]
    ) throws(LeibrixError) {
        for offset in stride(from: 0, to: bytes, by: Self.pieceBytes) {
            let data: [UInt8] = try piece(offset)
            guard data.count == min(Self.pieceBytes, bytes - offset) else {
                throw LeibrixError(.objectInUse, "\(path) changed while it was copied", hint: "Stop what writes it.")
            }
            try add(FileChange(.write, path, offset: offset, data: data))
            didSend(data.count)
        }
        try add(FileChange(.sync, path))
    }

    private mutating func add(_ change: FileChange) throws(LeibrixError) {
        change.append(to: &frame)
        if frame.count >= Self.pieceBytes { try link.answer(to: exchange(&frame, with: [])) }
    }
}
