// Which deletes apply to which data files, by Iceberg's specification, "Scan Planning":
//
//   a position delete or a vector   to the files that it names, unless they have a higher sequence number
//   an equality delete              to files of a lower sequence number: those of its partition, or all if it has none
//
// A data file's mark includes every delete that may apply to it, so a new delete changes only the epochs of those files.
// Including one that does not apply costs a comparison. Leaving one out would keep deleted rows.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import LakeFormats

struct IcebergDeletes: Sendable {
    /// The newest first.
    private let all: [IcebergEntry]
    /// Places in `all` of position deletes and vectors, by the name of their data file, since writers spell its folder
    /// in several ways.
    private var byFileName: [String: [(place: Int, target: String)]] = [:]
    /// Equality deletes by partition, the newest first. Each mark covers that delete and all before it in the list.
    private var byPartition: [String?: [(place: Int, mark: String)]] = [:]

    init(_ deletes: [IcebergEntry], of document: IcebergMetadata, _ known: KnownManifests, _ connection: Connection)
        throws(LeibrixError)
    {
        if let other = deletes.first(where: { !["parquet", "puffin"].contains($0.format) }) {
            throw LeibrixError(
                .notSupported, "the delete file \(other.path) has the format \(other.format)",
                hint: "Deletes are read from Parquet and Puffin files. Compact the table at the source.")
        }
        let all: [IcebergEntry] = deletes.sorted { ($0.sequence, $0.path) > ($1.sequence, $1.path) }
        self.all = all
        var targets: ArraySlice<[String]> = try known.dataFiles(
            namedBy: all.filter { $0.content == .positions }, of: document, connection)[...]
        for (place, delete) in all.enumerated() {
            switch delete.content {
            case .equality(let ids):
                let mark: String = MarkHash.of([byPartition[delete.partition]?.last?.mark ?? "", delete.mark, "\(ids)"])
                byPartition[delete.partition, default: []].append((place, mark))
            case .vector(let data, _): byFileName[data.fileName, default: []].append((place, data))
            case .positions, .data:
                for data in targets.popFirst() ?? [] { byFileName[data.fileName, default: []].append((place, data)) }
            }
        }
    }

    var isEmpty: Bool { all.isEmpty }

    /// A path as data files and deletes are matched by it.
    static func plainPath(_ path: String) -> String {
        String(path.dropFirst(path.hasPrefix("file://") ? 7 : path.hasPrefix("file:") ? 5 : 0))
    }

    /// DuckDB's extension misapplies equality deletes, and applies position deletes to later files of the same name.
    func needsOwnReader(for data: [IcebergEntry]) -> Bool {
        !byPartition.isEmpty
            || data.contains { file in
                (byFileName[file.path.fileName] ?? []).contains {
                    all[$0.place].sequence < file.sequence && Self.plainPath($0.target) == Self.plainPath(file.path)
                }
            }
    }

    /// Each delete that may apply to some of the files, once.
    func applying(to data: [IcebergEntry]) -> [IcebergEntry] {
        var places: Set<Int> = Set(data.flatMap(positional))
        var counts: [String?: Int] = [:]
        for file in data {
            for partition in [file.partition, nil] {
                counts[partition] = max(counts[partition] ?? 0, laterCount(than: file, in: partition))
            }
        }
        for (partition, count) in counts { places.formUnion((byPartition[partition] ?? []).prefix(count).map(\.place)) }
        return places.sorted().map { all[$0] }
    }

    /// The vectors that apply to a file.
    func vectors(of file: IcebergEntry) -> [(path: String, offset: Int)] {
        positional(for: file).compactMap { place in
            guard case .vector(let data, let offset) = all[place].content,
                Self.plainPath(data).hasSameBytes(as: Self.plainPath(file.path))
            else { return nil }
            return (all[place].path, offset)
        }
    }

    func mark(of file: IcebergEntry) -> String {
        var marks: [String] = positional(for: file).map { all[$0].mark + offsetText(of: all[$0]) }
        for partition in [file.partition, nil] {
            let later: Int = laterCount(than: file, in: partition)
            if later > 0, let deletes = byPartition[partition] { marks.append(deletes[later - 1].mark) }
        }
        return marks.isEmpty ? file.mark : "\(file.mark)|\(MarkHash.of(marks))"
    }

    /// The file's mark in releases before 0.8. nil where they may have applied a delete wrongly.
    func formerMark(of file: IcebergEntry) -> String? {
        let named: [IcebergEntry] = (byFileName[file.path.fileName] ?? []).map { all[$0.place] }
        guard named.allSatisfy({ $0.sequence >= file.sequence }),
            byPartition.keys.allSatisfy({ laterCount(than: file, in: $0) == 0 })
        else { return nil }
        let marks: [String] = named.map { "\($0.path)|\($0.sequence)|" + offsetText(of: $0) }
        return "\(file.path)|\(file.rows)" + (marks.isEmpty ? "" : "|\(file.sequence)|\(MarkHash.of(marks))")
    }

    private func offsetText(of delete: IcebergEntry) -> String {
        if case .vector(_, let offset) = delete.content { "|\(offset)" } else { "" }
    }

    private func positional(for file: IcebergEntry) -> [Int] {
        guard !byFileName.isEmpty else { return [] }
        return (byFileName[file.path.fileName] ?? []).map(\.place).filter { all[$0].sequence >= file.sequence }
    }

    private func laterCount(than file: IcebergEntry, in partition: String?) -> Int {
        (byPartition[partition] ?? []).countOfPrefix { all[$0.place].sequence > file.sequence }
    }
}
