package import Base
internal import Columnar
package import DuckDBKit

/// How a reader reaches a table's files. Metadata can name any path, so the implementation keeps to its tenant's places.
package protocol LakeFiles {
    /// A small file, whole. nil where it does not exist.
    func read(_ location: String) throws(LeibrixError) -> [UInt8]?
    /// The names of the files directly in a folder that contain a text.
    func names(in folder: String, containing text: String) throws(LeibrixError) -> [String]
    /// The path by which DuckDB reads this one file.
    func scanPath(_ location: String) throws(LeibrixError) -> String
    func connection() throws(LeibrixError) -> Connection
    /// The error for a file that the table needs and lacks.
    func missing(_ location: String) -> LeibrixError
}

extension LakeFiles {
    /// Each row of a query as an object.
    package func objects(_ query: String) throws(LeibrixError) -> [JSON] {
        try connection().rows("SELECT to_json(q)::VARCHAR FROM (\(query)) q").map { (row) throws(LeibrixError) in
            try JSON.parse(row[0].shownText)
        }
    }

    /// The SQL list of some files, as DuckDB's readers take it.
    package func scanList(_ locations: [String]) throws(LeibrixError) -> String {
        let paths = try locations.map { (location) throws(LeibrixError) in sqlString(try scanPath(location)) }
        return "[" + paths.joined(separator: ", ") + "]"
    }

    /// The first bytes of a file, and its size.
    package func head(of location: String, bytesMax: Int) throws(LeibrixError) -> (bytes: [UInt8], size: Int64) {
        let row = try connection().rows(
            "SELECT content[1:\(bytesMax)], size::BIGINT FROM read_blob(\(try scanList([location])))"
        ).first
        guard let row, case .blob(let bytes) = row[0], case .integer(let size) = row[1] else { throw missing(location) }
        return (bytes, size)
    }
}

extension JSON {
    /// This object with the members of another.
    package func merging(_ other: JSON) -> JSON {
        .object((members ?? []).filter { other[$0.name] == .none } + (other.members ?? []))
    }
}
