// What a container, a service's unit or a supervisor leaves to this process: the least that its control group or one around it allows.
internal import Platform

struct ControlGroup {
    /// As the kernel tells them of a process: `0::/system.slice/leibrix.service`, and `4:memory:/…` where controllers have trees of their own.
    let memberships: String
    /// Where the trees are mounted.
    let root: String

    static let own = ControlGroup(memberships: (try? text("/proc/self/cgroup")) ?? "", root: "/sys/fs/cgroup")

    /// Bytes; nil without a bound.
    var memoryMax: Int? {
        let files = folders("").map { $0 + "/memory.max" } + folders("memory").map { $0 + "/memory.limit_in_bytes" }
        return files.compactMap { Self.numbers($0).first }.filter { $0 > 0 }.min()
    }

    /// Whole processors' worth of time; nil without a bound.
    var processorsMax: Int? {
        folders("").compactMap { folder in
            let numbers = Self.numbers(folder + "/cpu.max")
            return numbers.count == 2 && numbers[1] > 0 ? max(1, (numbers[0] + numbers[1] - 1) / numbers[1]) : nil
        }.min()
    }

    /// The group's folder in a controller's tree, or in the common one, and those around it.
    private func folders(_ controller: String) -> [String] {
        let fields = memberships.split(separator: "\n").map { $0.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false) }
        guard let path = fields.first(where: { $0.count == 3 && $0[1] == controller })?[2] else { return [] }
        var folder = controller.isEmpty ? root : root + "/" + controller
        var all = [folder]
        for name in path.split(separator: "/") {
            folder += "/" + name
            all.append(folder)
        }
        return all
    }

    /// `max` is no number.
    private static func numbers(_ path: String) -> [Int] { ((try? text(path)) ?? "").split { $0 == " " || $0 == "\n" }.compactMap { Int($0) } }

    private static func text(_ path: String) throws -> String {
        guard Files.exists(path) else { return "" }
        return String(decoding: try File(path, .read).read(4_096, at: 0), as: UTF8.self)
    }
}
