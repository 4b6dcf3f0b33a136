/// What bounds the time of a restore, and the space that checkpoints take.
enum SegmentLimits {
    /// Patches of one segment. Then it is written whole, as it is when they add up to half its length.
    static let patchesMax = 32
    /// A patch is at most this fraction of its segment.
    static let patchDivisor = 8
    /// Shorter segments are written whole.
    static let patchedBytesMin = 512
    /// A checkpoint is a full one if the files that the last one needs are so many times its size, and a megabyte.
    static let retainedFactorMax = 3
    static let retainedBytesFree = 1 << 20
    static let openFilesMax = 2 * patchesMax
}
