// The object `control/retention`: the last `archive.retain` that an owner was given, in milliseconds. A promoted
// follower or a restored server that lacks the setting would otherwise delete all but the default's days.
internal import Base

struct Retention: Sendable {
    private static let object = ControlSeries.folder + "/retention"

    private let bucket: any Bucket
    private let options: ArchiveOptions

    init(_ bucket: any Bucket, _ options: ArchiveOptions) { (self.bucket, self.options) = (bucket, options) }

    /// For an owner that has confirmed its right.
    func store() throws(LeibrixError) {
        if options.isRetainGiven { try bucket.write(Self.object, Array(String(options.retainMS).utf8)) }
    }

    /// The oldest time that must stay restorable. Without the setting, the stored one counts if it is the longer.
    func cutoff(at nowMicros: Int64) throws(LeibrixError) -> Int64 {
        var retainMS = options.retainMS
        if !options.isRetainGiven, let bytes = try bucket.read(Self.object) {
            guard let stored = Int(String(decoding: bytes, as: UTF8.self)), stored < Int.max / 1_000 else {
                throw bucket.damaged(Self.object)
            }
            retainMS = max(retainMS, stored)
        }
        return nowMicros - Int64(retainMS) * 1_000
    }
}
