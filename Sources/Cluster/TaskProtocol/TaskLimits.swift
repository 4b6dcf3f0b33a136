/// The bounds and intervals of tasks.
package enum TaskLimits {
    package static let shardsMax = 256
    /// Between two reports of a task, and how many of them share one look at its objects' statuses.
    package static let reportMS = 250
    package static let reportsPerStatus = 4
    /// A task whose last report is older counts as down.
    package static let silenceMSMax: Int64 = 5_000
    /// A task that has had nothing to read for so long follows the event time of the others.
    package static let idleMS: Int64 = 2_000
    /// How long CREATE waits for all tasks, and DROP and ALTER for those that are up.
    package static let createWaitMS = 60_000
    package static let changeWaitMS = 10_000
    /// Rows in one delivery to the home, unless a single record of the log has made more, and the pause between two.
    package static let deliveryRowsMax = 8_192
    package static let deliveryIntervalMS = 50
    /// A task delivers nothing more while it is so many panes of a window ahead of the slowest.
    package static let panesAheadMax: Int64 = 4_096
    /// One message to the home, which logs it as one record.
    package static let messageBytesMax = 512 << 20
    /// How long a task waits for the home's answer.
    package static let answerMS = 15_000
    /// How long a task keeps the answers of lookups, and their bytes for each lookup.
    package static let lookupTTLMicros: Int64 = 1_000_000
    package static let lookupBytesMax = 16 << 20
}
