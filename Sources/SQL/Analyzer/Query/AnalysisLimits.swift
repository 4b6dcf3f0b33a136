/// The analyzer runs on the thread of a statement's connection. Beyond these bounds it knows less, and the engine decides.
enum AnalysisLimits {
    /// Of one query. Stars can double them with each item of a WITH.
    static let columnsMax = 10_000
    /// Columns that are looked at, for all the names and stars of a statement: about a tenth of a second.
    static let workMax = 5_000_000
    /// PostgreSQL's for varchar(n) and char(n), whose values get that many blanks.
    static let lengthMax: Int64 = 10_485_760
    /// Bytes of the engine's text for each of the client's.
    static let writtenPerByteMax = 256
    /// Items of WITH RECURSIVE that are put behind those they read.
    static let reorderedMax = 256
}
