internal import Base
internal import Catalog
internal import DuckDBKit

/// Tests a catalog's address and keys at the top of its bucket, without listing its tables.
enum BucketProbe {
    /// Throws the store's refusal. False for a catalog that is no folder of a bucket, and was not tested.
    static func run(_ catalog: CatalogSpec, _ lake: LoaderFiles) throws(LeibrixError) -> Bool {
        let root = SourceAdapters.path(catalog["uri"] ?? "")
        for case let place? in [root, catalog["data_path"]] where S3API.isDirectoryBucket(place) {
            throw LeibrixError(
                .notSupported, "\(place) is in a directory bucket (S3 Express One Zone), which is not read",
                hint: "Copy the files to a general purpose bucket.")
        }
        guard [.files, .parquet, .delta, .iceberg].contains(catalog.type), catalog["warehouse"] == nil,
            DataFileName(root.fileName).format == nil, let bucket = lake.bucket(at: root)
        else { return false }
        guard catalog.type == .parquet else {
            _ = try bucket.page(in: root, count: 1)
            return true
        }
        if let format = try FolderListing.formats(of: root, lake).filter(\.endsListing).min() {
            throw format.refusal(root)
        }
        return true
    }
}
