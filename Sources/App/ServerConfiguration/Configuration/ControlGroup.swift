// What a container, a service's unit or a supervisor leaves to this process: the least that its control group or one around it allows.
internal import Platform
package import ResourceControl

package struct ControlGroup {
    /// As the kernel tells them of a process: `0::/system.slice/leibrix.service`, and `4:memory:/…` where controllers have trees of their own.
    let memberships: String
    /// Where the trees are mounted.
    package let root: String

    package static let own = ControlGroup(memberships: (try? text("/proc/self/cgroup")) ?? "", root: "/sys/fs/cgroup")

    /// Bytes; nil without a bound.
    package var memoryMax: Int? {
        let unified = folders("").flatMap { [$0 + "/memory.max", $0 + "/memory.high"] }
        let files = unified + folders("memory").map { $0 + "/memory.limit_in_bytes" }
        return files.compactMap { Self.numbers($0).first }.filter { $0 > 0 }.min()
    }

    /// The folders of this group and those around it that have a memory limit.
    package var limitedMemoryFolders: [String] {
        (folders("") + folders("memory")).filter { Self.memoryLimit(of: $0) != nil }
    }

    /// The limit at which the kernel kills. Version 1 writes a huge number for none.
    package static func memoryLimit(of folder: String) -> Int? {
        ["/memory.max", "/memory.limit_in_bytes"].compactMap { numbers(folder + $0).first }.first { $0 < 1 << 60 }
    }

    /// Whole processors' worth of time; nil without a bound.
    var processorsMax: Int? {
        let unified = folders("").map { Self.numbers($0 + "/cpu.max") }
        let separate = folders("cpu").map {
            Self.numbers($0 + "/cpu.cfs_quota_us") + Self.numbers($0 + "/cpu.cfs_period_us")
        }
        let quotas = (unified + separate).filter { $0.count == 2 && $0.allSatisfy { $0 > 0 } }
        return quotas.map { ($0[0] - 1) / $0[1] + 1 }.min()
    }

    /// The group itself. A container may have it mounted as the root of its tree.
    package var cgroup: Cgroup? {
        func folder(_ controller: String) -> String? { (folders("") + folders(controller)).last(where: Files.exists) }
        guard let cpu = folder("cpu"), let memory = folder("memory") else { return nil }
        return Cgroup(cpuDirectory: cpu, memoryDirectory: memory)
    }

    /// The group's folder in a controller's tree, or in the common one, and those around it.
    private func folders(_ controller: String) -> [String] {
        let fields = memberships.split(separator: "\n").map {
            $0.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
        }
        let line = fields.first {
            $0.count == 3 && ($0[1] == controller || $0[1].split(separator: ",").contains(controller[...]))
        }
        guard let path = line?[2] else { return [] }
        var folder = controller.isEmpty ? root : root + "/" + controller
        var all = [folder]
        for name in path.split(separator: "/") {
            folder += "/" + name
            all.append(folder)
        }
        return all
    }

    /// `max` is no number.
    private static func numbers(_ path: String) -> [Int] {
        ((try? text(path)) ?? "").split { $0 == " " || $0 == "\n" }.compactMap { Int($0) }
    }

    private static func text(_ path: String) throws -> String {
        guard Files.exists(path) else { return "" }
        return String(decoding: try File(path, .read).read(4_096, at: 0), as: UTF8.self)
    }
}
