/// The bounds of a comparison's memory, whatever the size of its input.
enum ComparisonLimits {
    /// Of one statement, or one entry of a log.
    static let recordBytesMax: Int = 1 << 20
    static let shapesMax: Int = 5_000
    /// Of all samples together.
    static let sampleBytesMax: Int = 128 << 20
    /// Of the settings of a log's sessions. Those that have been silent longest are forgotten.
    static let sessionBytesMax: Int = 64 << 20
    /// Of a larger answer only the rows are counted.
    static let answerRowsMax: Int = 200_000
    static let answerCellsMax: Int = 2_000_000
    static let answerBytesMax: Int = 64 << 20
    /// Characters of a value in a report.
    static let shownValueMax: Int = 400
}
