/// Limits of a tenant's workspace. They refuse new writes and never remove what is stored.
public enum WorkspaceLimits {
    public static let nameBytesMax = 200
    /// Saved pages, queries and models together. Every process that loads the control store reads them.
    public static let savedItemsMax = 200
    public static let savedItemBytesMax = 64 << 10
    public static let savedBytesMax = 1 << 20
    /// How long an embedded page's statements may be checked against a page that another worker has since changed.
    public static let pageCacheMS = 2_000
    /// Remembered checks of join keys, for all tenants of a process.
    static let keyVerdictsMax: Int = 4_096

    public static let uploadBytesMax = 256 << 20
    /// All of a tenant's uploads, including unfinished ones.
    public static let uploadsMax = 200
    public static let uploadsBytesMax = 1 << 30
    /// An upload must leave this much of the disk to logs and epochs.
    public static let diskReserveBytes = 512 << 20
    /// An unfinished upload that gets no part for this long is deleted.
    public static let uploadIdleSeconds = 600
}
