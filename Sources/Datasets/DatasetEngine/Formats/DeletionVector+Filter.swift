internal import Base
internal import DuckDBKit
internal import LakeFormats

extension DeletionVector {
    /// The end of a FROM clause that leaves deleted rows out. `vectors` are by data file; `file` and `row` are
    /// expressions of a row's file and number in it.
    static func filter(_ vectors: [(data: String, place: Place)], file: String, row: String, _ connection: Connection)
        throws(LeibrixError) -> String
    {
        guard !vectors.isEmpty else { return "" }
        let notes = try LoaderDatabase.notes(of: connection)
        // One file holds the vectors of a whole commit.
        var stored: [String: [UInt8]] = [:]
        var masks: [String] = []
        for (data, place) in vectors {
            var vector = DeletionVector()
            try vector.add(place, of: data) { (path) throws(LeibrixError) in
                if stored[path] == nil { stored[path] = try SourceFiles.bytes(SourceAdapters.path(path), connection) }
                return stored[path, default: []]
            }
            let path = "\(notes)/\(MarkHash.of([data, "\(place)"])).mask"
            try SourceFiles.write(vector.mask, to: path)
            masks.append(path)
        }
        let files = "SELECT \(SQLText.unnested(vectors.map(\.data), "data")), \(SQLText.unnested(masks, "filename"))"
        return """
            LEFT JOIN (SELECT data, content::BIT AS mask FROM read_blob(\(SQLText.files(masks)))
              JOIN (\(files)) USING (filename)) v ON v.data = \(file)
            WHERE \(keeps(row: row, mask: "v.mask"))
            """
    }
}
