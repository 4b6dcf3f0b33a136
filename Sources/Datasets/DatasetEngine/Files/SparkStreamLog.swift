// Spark's streaming file sink commits a batch by listing its files in _spark_metadata. A file that no batch lists is left
// from an attempt that failed, or is still being written.
//
//   N            "v1", then one JSON object for each file of batch N, with `path` (a URI) and `action`
//   N.compact    the same for all batches up to N
internal import Base
internal import Catalog
internal import DuckDBKit

struct SparkStreamLog {
    private let folder: String
    /// As the writer saw them. The folder may have been moved or mounted elsewhere since.
    private var paths: Set<String> = []

    init(of folder: String, _ lake: LoaderFiles) throws(LeibrixError) {
        self.folder = folder
        let log = "\(folder)/\(TableFormat.sparkStream.metadataFolder)"
        let names = try lake.names(in: log, containing: "")
        let compacted = names.filter { $0.hasSuffix(".compact") }.compactMap { UInt32($0.dropLast(8)) }.max()
        let batches = names.compactMap { UInt32($0) }.map { Int($0) }.sorted()
        var next = compacted.map { Int($0) + 1 } ?? 0
        if let compacted { try read("\(log)/\(compacted).compact", lake) }
        for batch in batches where batch >= next {
            guard batch == next else { throw SourceFiles.missing("\(log)/\(next)") }
            try read("\(log)/\(batch)", lake)
            next += 1
        }
    }

    private mutating func read(_ path: String, _ lake: LoaderFiles) throws(LeibrixError) {
        let lines = (try lake.read(path) ?? []).split(separator: UInt8(ascii: "\n"))
        guard lines.first?.elementsEqual("v1".utf8) == true else {
            throw LeibrixError(
                .notSupported, "\(path) is not version 1 of Spark's file sink log",
                hint: "Have the stream write a Delta or Iceberg table.")
        }
        for line in lines.dropFirst() {
            let entry = try JSON.parse(utf8: Array(line))
            guard let file = entry["path"]?.string.map(PercentEncoding.lenientlyDecoded) else { continue }
            if entry["action"]?.string == "delete" { paths.remove(file) } else { paths.insert(file) }
        }
    }

    /// `files` with only the committed ones of this folder. Throws for a committed file that is gone.
    func committed(_ files: [SourceFile], _ lake: LoaderFiles) throws(LeibrixError) -> [SourceFile] {
        // A data file lies in the folder itself, or in its partitions.
        var wanted = Set(
            paths.map { path in
                let steps = path.parts(between: "/")
                let isPartition = { (step: String) in step.contains("=") && step != folder.fileName }
                let partitions = steps.dropLast().reversed().prefix(while: isPartition).count
                return ([folder] + steps.suffix(partitions + 1)).joined(separator: "/")
            })
        var kept = files.filter { !TenantPlaces.isBelow($0.uri, folder) || wanted.remove($0.uri) != nil }
        // These were committed after the listing.
        for path in wanted.sorted() {
            guard let file = try lake.file(path) else { throw SourceFiles.missing(path) }
            kept.append(file)
        }
        return kept
    }
}

extension FolderListing {
    /// Without what Spark's streams or Databricks' transactions have not committed.
    func committedFiles(_ lake: LoaderFiles) throws(LeibrixError) -> [SourceFile] {
        var files = try markers.committed(files, lake)
        for (path, found) in formats.sorted(by: { $0.key < $1.key }) where found == [.sparkStream] {
            files = try SparkStreamLog(of: path, lake).committed(files, lake)
        }
        return files
    }
}
