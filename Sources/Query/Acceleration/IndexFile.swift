// Which columns of a dataset have an index (docs/contributing/formats/rollups.md). The indexes themselves are not stored: queries
// build them again in less time than reading them would take.
internal import Base
internal import Platform
internal import ScanKernels

struct IndexFile {
    static let name: String = "indexes.json"

    let directory: String

    /// A file that is missing or damaged names no column.
    func restore(into cache: KernelCache) {
        for entry in (try? JSON.parse(utf8: Files.read(directory + "/" + Self.name)))?.array ?? [] {
            guard let signature = entry["signature"]?.string, let column = entry["column"]?.string else { continue }
            cache.restoreIndex(signature: signature, column: column)
        }
    }

    func save(_ indexes: [KernelCache.Index]) throws(LeibrixError) {
        let entries: [JSON] = indexes.map { ["signature": .string($0.signature), "column": .string($0.column)] }
        try Files.createDirectory(directory)
        try Files.replace(directory + "/" + Self.name, with: Array(JSON.array(entries).text().utf8))
    }
}
