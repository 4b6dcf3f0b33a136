// What is left before the kernel would kill a process. The limits of statements, tables and streams count only what
// each knows of, and together they may exceed the machine, so those who take much memory also ask here.
internal import CHeap
internal import Glibc
internal import Platform
internal import ServerConfiguration

package enum FreeMemory {
    /// Kept free for what is allocated between two checks.
    static let marginBytes = min(max(Machine.memoryBytes / 6, 32 << 20), 128 << 20)

    private static let groups = ControlGroup.own.limitedMemoryFolders

    /// Whether `bytes` more leave the margin free.
    package static func allows(_ bytes: Int) -> Bool { has(bytes + marginBytes) }

    /// Whether idle tenants had better give their memory up.
    package static var isShort: Bool { available < max(Machine.memoryBytes / 10, 2 * marginBytes) }

    /// Returns freed memory to the system.
    package static func trimAllocators() { lbx_heap_trim() }

    static func has(_ bytes: Int) -> Bool {
        if available >= bytes { return true }
        // Allocators keep what earlier statements have freed.
        trimAllocators()
        return available >= bytes
    }

    /// The least that the machine or any control group has left. Cached files count as free.
    static var available: Int {
        let machine = number("MemAvailable:", in: lines("/proc/meminfo")).map { $0 << 10 } ?? .max
        return groups.reduce(machine) { least, folder in
            let used = lines(folder + "/memory.stat")
            let names = number("total_rss", in: used) == nil ? ["anon", "shmem"] : ["total_rss", "total_shmem"]
            let held = names.compactMap { number($0, in: used) }.reduce(0, +)
            return min(least, (ControlGroup.memoryLimit(of: folder) ?? .max) - held)
        }
    }

    /// The file's text, with a line break before its first line too.
    private static func lines(_ path: String) -> String {
        "\n" + String(decoding: (try? File(path, .read).read(4_096, at: 0)) ?? [], as: UTF8.self)
    }

    /// Of the line that begins with `name`. Running statements ask twenty times a second, so nothing else is parsed.
    private static func number(_ name: String, in lines: String) -> Int? {
        let start = "\n\(name) "
        return unsafe lines.withCString { text in
            guard let found = unsafe strstr(text, start) else { return nil }
            return unsafe strtol(found + start.utf8.count, nil, 10)
        }
    }
}
