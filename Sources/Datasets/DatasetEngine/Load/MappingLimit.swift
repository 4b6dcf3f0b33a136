// Every segment file is one memory mapping, and Linux limits those of a process. At the limit threads and allocations
// fail too, so loads stop before it. Stored epochs are opened without this check.
internal import Base
internal import Catalog
internal import Platform

enum MappingLimit {
    private static let warningPercent: Int = 70
    /// From here on, datasets get no more epochs, but those that they have are still replaced.
    private static let growthPercent: Int = 85
    private static let replacementPercent: Int = 95
    /// Counting takes milliseconds for many mappings. It is skipped while segments are at most this part of the limit.
    private static let uncountedPercent: Int = 20
    private static let cure: String =
        "Raise it with sysctl -w vm.max_map_count=1048576, or give datasets a coarser granularity or retain."

    /// `segments` is the number that the process has. Throws `limitExceeded`.
    static func check(_ plan: LoadOutline, segments: Int) throws(LeibrixError) {
        let new: Int = plan.loads.count { $0.expected.rows > 0 }
        guard new > 0, let limit, (segments + new) * 100 > limit * uncountedPercent, let used = try? count() else {
            return
        }
        let percent: Int = (used + new) * 100 / limit
        if percent >= (new > plan.retired.count ? growthPercent : replacementPercent) {
            throw LeibrixError(
                .limitExceeded,
                "dataset \"\(plan.dataset.name)\" needs \(new) more memory mappings, and the process has \(used) "
                    + "of the \(limit) that vm.max_map_count allows", hint: cure)
        }
        guard percent >= warningPercent else { return }
        Log.warning("dataset.mappings", .number("used", used + new), .number("limit", limit), .text("hint", cure))
    }

    private static var limit: Int? {
        let bytes: [UInt8] = (try? File("/proc/sys/vm/max_map_count", .read).read(32, at: 0)) ?? []
        return Int(String(decoding: bytes, as: UTF8.self).prefix(while: \.isNumber)).flatMap { $0 > 0 ? $0 : nil }
    }

    private static func count() throws(LeibrixError) -> Int {
        let file: File = try File("/proc/self/maps", .read)
        var (lines, offset): (Int, Int) = (0, 0)
        while case let bytes = try file.read(1 << 16, at: offset), !bytes.isEmpty {
            lines += bytes.count { $0 == UInt8(ascii: "\n") }
            offset += bytes.count
        }
        return lines
    }
}
