internal import Base
internal import DuckDBKit

extension Connection {
    /// Creates a TABLE or a VIEW for a sample's facts, which are a folder of Parquet files, and one for its dimension,
    /// which is a single file.
    func createSample(facts: String, dimension: String, in folder: String, as kind: String) throws(LeibrixError) {
        for (name, files) in [(facts, "\(facts)/*"), (dimension, dimension)] {
            try execute("CREATE \(kind) \(name) AS FROM read_parquet(\(sqlString("\(folder)/\(files).parquet")))")
        }
    }
}
