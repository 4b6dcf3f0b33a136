// What is left before the kernel would kill a process. The limits of statements, tables and streams count only what
// each knows of, and together they may exceed the machine, so those who take much memory also ask here.
internal import CHeap
internal import Platform

enum FreeMemory {
    /// Kept free for what is allocated between two checks.
    static let marginBytes = min(max(Machine.memoryBytes / 6, 32 << 20), 128 << 20)

    private static let groups = ControlGroup.own.limitedMemoryFolders

    /// Whether `bytes` more leave the margin free.
    static func allows(_ bytes: Int) -> Bool { has(bytes + marginBytes) }

    static func has(_ bytes: Int) -> Bool {
        if available >= bytes { return true }
        // Allocators keep what earlier statements have freed.
        lbx_heap_trim()
        return available >= bytes
    }

    /// The least that the machine or any control group has left. Cached files count as free.
    static var available: Int {
        let machine = fields("/proc/meminfo")["MemAvailable:"].map { $0 << 10 } ?? .max
        return groups.reduce(machine) { least, folder in
            let used = fields(folder + "/memory.stat")
            let names = used["total_rss"] == nil ? ["anon", "shmem"] : ["total_rss", "total_shmem"]
            let held = names.compactMap { used[$0] }.reduce(0, +)
            return min(least, (ControlGroup.memoryLimit(of: folder) ?? .max) - held)
        }
    }

    /// Lines of a name and a number.
    private static func fields(_ path: String) -> [String: Int] {
        guard let bytes = try? File(path, .read).read(4_096, at: 0) else { return [:] }
        var found: [String: Int] = [:]
        for line in bytes.split(separator: UInt8(ascii: "\n")) {
            let words = line.split(separator: UInt8(ascii: " ")).map { String(decoding: $0, as: UTF8.self) }
            if words.count > 1 { found[words[0]] = Int(words[1]) }
        }
        return found
    }
}
