enum UsageLimits {
    static let hourMicros: Int64 = 3_600_000_000
    static let dayMicros: Int64 = 24 * hourMicros

    /// The time from a statement to the write of its usage, which is also the most that a crash loses.
    static let saveMS: Int = 15_000
    static let historyDays: Int = 30

    /// What stands for the names beyond the next two limits.
    static let otherName: String = "(other)"
    /// Of one role in one hour.
    static let applicationsMax: Int = 20
    /// Of one tenant in one hour.
    static let usageRowsMax: Int = 2_000
    static let applicationBytesMax: Int = 64
    /// Of one tenant in one day.
    static let shapesMax: Int = 1_024
    static let loadsMax: Int = 500
    /// Of one table of one tenant.
    static let storedBytesMax: Int = 64 << 20
}
