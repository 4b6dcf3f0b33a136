// What a tenant's process may hold where CREATE TENANT bounds the tenant's memory. Its statements, tables and loads keep to bounds of their own and refuse what goes
// beyond; this is for what passes them by, and ends the process. Only memory that is the process's alone counts: mapped files are the kernel's to give back.
package import Catalog
internal import Glibc
internal import Platform
internal import ResourceControl

package enum MemoryBound {
    /// An empty process, and what has no bound of its own: rows on their way to clients, plans, caches.
    private static let baseBytes = 256 << 20

    /// Statements and tables may each take the tenant's memory, loads half as much. nil: no bound.
    package static func bytes(_ tenant: TenantRecord?) -> Int? {
        tenant?.memoryBytes.map { memory in
            let (most, isTooMuch) = Int(clamping: memory).multipliedReportingOverflow(by: 5)
            return isTooMuch ? Int.max : most / 2 + baseBytes
        }
    }

    /// The same as `held`, with the process's descendants.
    package static func held(byTreeOf process: Int32) -> Int {
        ProcessTree(process).processes.compactMap(held(by:)).reduce(0, +)
    }

    /// Bytes that a process holds for itself; nil once it is gone.
    package static func held(by process: Int32) -> Int? {
        guard let file = try? File("/proc/\(process)/statm", .read), let bytes = try? file.read(256, at: 0) else { return nil }
        let pages = bytes.split(separator: UInt8(ascii: " ")).compactMap { Int(String(decoding: $0, as: UTF8.self)) }
        return pages.count > 2 ? (pages[1] - pages[2]) * Int(sysconf(Int32(_SC_PAGESIZE))) : nil
    }
}
