internal import Base
internal import LakeFormats
internal import Platform

/// What a loader has read to choose among metadata files, by the files' marks, so that an idle poll only lists.
final class IcebergMetadataHeads: Sendable {
    struct Head: Sendable {
        let table: String?
        let updatedMS: Int64
        let sequenceNumber: Int64
        /// The names of the files in its metadata log.
        let predecessors: [String]
        /// The table's location is relative, so it is read from wherever it has been put.
        let isPortable: Bool
    }

    private static let filesMax: Int = 1_000
    private static let predecessorsMax: Int = 100
    private static let hintBytesMax: Int = 1_024

    private let heads: Lock<[String: Head]> = Lock([:])
    private let hints: Lock<[String: String]> = Lock([:])

    /// Returns nil for a file that is not JSON, as one is while it is written.
    func head(of file: SourceFile, _ lake: LoaderFiles) throws(LeibrixError) -> Head? {
        if let known = heads.withLock({ $0[file.mark] }) { return known }
        guard let bytes = try lake.read(file.uri), let json = try? JSON.parse(utf8: bytes) else { return nil }
        let log: ArraySlice<JSON> = (json["metadata-log"]?.array ?? []).suffix(Self.predecessorsMax)
        let head: Head = Head(
            table: json["table-uuid"]?.string, updatedMS: json["last-updated-ms"]?.integer ?? 0,
            sequenceNumber: json["last-sequence-number"]?.integer ?? 0,
            predecessors: log.compactMap { $0["metadata-file"]?.string?.fileName },
            isPortable: json["location"]?.string.map(IcebergMetadata.isRelative) == true)
        heads.withLock { Self.keep(head, of: file, in: &$0) }
        return head
    }

    func text(ofHint file: SourceFile, _ lake: LoaderFiles) throws(LeibrixError) -> String {
        if let known = hints.withLock({ $0[file.mark] }) { return known }
        let bytes: ArraySlice<UInt8> = (try lake.read(file.uri) ?? []).prefix(Self.hintBytesMax)
        let text: String = String(decoding: bytes, as: UTF8.self).filter { !$0.isWhitespace }
        // A hint is overwritten with a text of the same size, perhaps within a second.
        if file.entityTag != nil { hints.withLock { Self.keep(text, of: file, in: &$0) } }
        return text
    }

    private static func keep<Item>(_ item: Item, of file: SourceFile, in known: inout [String: Item]) {
        if known.count >= filesMax { known = [:] }
        known[file.mark] = item
    }
}
