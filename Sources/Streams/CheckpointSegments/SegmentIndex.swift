package import Base
internal import CLinux

/// Where the bytes of one piece of state are: a base, and the patches that later checkpoints wrote for it.
package struct StoredSegment: Sendable, Hashable {
    /// Bytes of a file that a checkpoint wrote.
    struct Extent: Sendable, Hashable {
        var checkpoint: Int
        var offset: Int
        var count: Int
    }

    /// Whose state it is. The segments of a part, in the order of the index, are that state.
    package let part: String
    /// Its name within the part, the same in the next checkpoint.
    let key: String
    var base: Extent
    /// Oldest first.
    var patches: [Extent] = []
    /// Length and CRC-32C with all patches applied.
    var length: Int
    var checksum: UInt32

    var extents: [Extent] { [base] + patches }

    static func checksum(_ bytes: [UInt8]) -> UInt32 {
        unsafe bytes.withUnsafeBytes { unsafe lbx_crc32c(0, $0.baseAddress, $0.count) }
    }
}

/// The segments of one checkpoint.
package struct SegmentIndex: Sendable {
    package internal(set) var segments: [StoredSegment] = []
    /// How many bytes each checkpoint that it needs has written, its own among them.
    package internal(set) var written: [Int: Int] = [:]

    package init() {}

    /// The checkpoints whose files it needs.
    package var checkpoints: Set<Int> { Set(segments.lazy.flatMap(\.extents).map(\.checkpoint)) }
    /// What a full checkpoint would write.
    package var fullBytes: Int { segments.reduce(0) { $0 + $1.length } }
    package var hasPatches: Bool { segments.contains { !$0.patches.isEmpty } }

    /// The members `parts` and `folders` of a manifest.
    package var members: [JSON.Member] {
        let folders = written.sorted { $0.key < $1.key }.map { checkpoint, bytes -> JSON in
            ["checkpoint": .integer(Int64(checkpoint)), "bytes": .integer(Int64(bytes))]
        }
        return [.init("parts", .array(segments.map(\.json))), .init("folders", .array(folders))]
    }

    /// nil if it is malformed.
    package init?(manifest: JSON) {
        for part in manifest["parts"]?.array ?? [] {
            guard let segment = StoredSegment(json: part) else { return nil }
            segments.append(segment)
        }
        for folder in manifest["folders"]?.array ?? [] {
            guard let checkpoint = folder["checkpoint"]?.integer, let bytes = folder["bytes"]?.integer else { continue }
            written[Int(checkpoint)] = Int(bytes)
        }
    }
}

extension StoredSegment {
    fileprivate var json: JSON {
        var members: [JSON.Member] = [
            .init("name", .string(part)), .init("segment", .string(key)),
            .init("checkpoint", .integer(Int64(base.checkpoint))), .init("offset", .integer(Int64(base.offset))),
            .init("bytes", .integer(Int64(base.count))), .init("crc32c", .integer(Int64(checksum))),
        ]
        if patches.isEmpty { return .object(members) }
        // One text, since a manifest is written whole each time and may list thousands of patches.
        let list = patches.map { "\($0.checkpoint):\($0.offset):\($0.count)" }.joined(separator: " ")
        members += [.init("patches", .string(list)), .init("length", .integer(Int64(length)))]
        return .object(members)
    }

    /// The first format has neither keys nor offsets: a part is one segment.
    fileprivate init?(json: JSON) {
        guard let part = json["name"]?.string, let checkpoint = json["checkpoint"]?.integer,
            let count = json["bytes"]?.integer, let checksum = json["crc32c"]?.integer
        else { return nil }
        let base = Extent(checkpoint: Int(checkpoint), offset: Int(json["offset"]?.integer ?? 0), count: Int(count))
        self.init(
            part: part, key: json["segment"]?.string ?? "", base: base, length: Int(json["length"]?.integer ?? count),
            checksum: UInt32(truncatingIfNeeded: checksum))
        for text in json["patches"]?.string?.split(separator: " ") ?? [] {
            let numbers = text.split(separator: ":").compactMap { Int($0) }
            guard numbers.count == 3 else { return nil }
            patches.append(Extent(checkpoint: numbers[0], offset: numbers[1], count: numbers[2]))
        }
        guard length >= 0, extents.allSatisfy({ $0.offset >= 0 && $0.count >= 0 }) else { return nil }
    }
}
