/// What bounds connectors, in one place.
public enum ConnectorLimits {
    /// A poll hangs once it has taken this much more than twice as long as the one before.
    static let pollPatienceNanos: UInt64 = 1_000_000_000
    /// Rows a source is asked for at once, unless it says otherwise.
    public static let batchRows = 1_024
    public static let batchRowsMax = 65_536
    /// Rows in one commit of a sink: half of what may wait for it before pushes are held back.
    static let commitRowsMax: Int64 = 250_000
    /// The option `buffer`.
    static let bufferBytesMax: Int64 = 1 << 30
    /// Columns that are inferred for a source.
    static let inferredColumnsMax = 1_000
    /// Text of one column of a batch, after which the batch ends early.
    static let batchTextBytes = 8 << 20
    /// Bytes read from a file at once.
    static let blockBytes = 256 << 10
    /// A longer record is a bad one.
    public static let recordBytesMax = 1 << 20
    /// Bytes at each end of what was read by which a file is recognized.
    static let fingerprintBytes = 1_024
    /// How long a file must stay unchanged before a last line without a line end is read, unless the source says.
    static let quietMS = 5_000
    /// Files that are kept open, so that their last records can be read after they were deleted or replaced.
    static let openFilesMax = 16
    /// Files a source follows.
    public static let filesMax = 65_536
    /// Bytes of bad records kept, unless the source says otherwise; then the source stops.
    public static let deadLetterBytesMax: Int64 = 1 << 30
    /// Bytes of an epoch's rows a file sink holds before it writes them.
    static let sinkBufferBytes = 64 << 10
    /// What a lookup table may keep, and for how long, unless it says otherwise.
    static let lookupBytes = 64 << 20
    static let lookupDiskBytes = 1_000_000...(64 << 30)
    static let lookupTTLMicros: Int64 = 60_000_000
    /// Rows of an epoch in one file of a sink whose format is written whole (PARQUET).
    static let wholeFileRows = 122_880
    /// Ten thousand years: as good as for ever, and safe to add to any time in microseconds.
    static let durationMaxMS: Int64 = 10_000 * 366 * 86_400_000
}
