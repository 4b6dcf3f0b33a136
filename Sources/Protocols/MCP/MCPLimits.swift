/// Bounds of a tool's arguments and result. A result is read by a model, whose context is small.
enum MCPLimits {
    /// Of the JSON of a result's rows, relations or columns.
    static let resultBytesMax = 50_000
    /// Of one value, comment or error message.
    static let valueBytesMax = 2_000
    static let rowsDefault = 200
    static let rowsMax = 1_000
    static let sampleRowsDefault = 3
    static let sampleRowsMax = 20
    /// Of a list of measures, dimensions or filters.
    static let itemsMax = 24
    static let filterValuesMax = 1_000
    /// Foreign keys that one field may follow, as in Explore.
    static let joinDepthMax = 3
    /// How long a client may cache the list of tools, which changes only with a release.
    static let cacheMS: Int64 = 3_600_000
}
