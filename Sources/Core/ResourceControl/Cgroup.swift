internal import Base
internal import Glibc
internal import Platform

/// A control group with the cpu and memory controllers. In version 2 both are in one directory.
public struct Cgroup: Sendable {
    /// Short, because a throttled group stalls until its period ends.
    private static let periodMicros = 20_000
    private static let prefix = "leibrix-"

    private let cpu: String
    private let memory: String

    public init(cpuDirectory: String, memoryDirectory: String) { (cpu, memory) = (cpuDirectory, memoryDirectory) }

    var isUnified: Bool { Files.exists(cpu + "/cgroup.controllers") }
    private var directories: Set<String> { [cpu, memory] }

    /// Makes this process's own group able to have limited children. Throws if it is not ours to manage.
    func prepareForChildren() throws(LeibrixError) {
        let members = KernelFile.words(cpu + "/cgroup.procs").compactMap { Int32($0) }
        guard members.contains(getpid()), KernelFile.words(memory + "/cgroup.procs").contains(String(getpid())) else {
            throw LeibrixError(.notSupported, "the server's cgroup is not mounted")
        }
        removeAbandonedChildren()
        guard isUnified else { return try makeChild("probe").remove() }
        guard Set(KernelFile.words(cpu + "/cgroup.controllers")).isSuperset(of: ["cpu", "memory"]),
            Set(ProcessTree(getpid()).processes).isSuperset(of: members)
        else { throw LeibrixError(.notSupported, "the cpu and memory controllers are not delegated to the server") }
        // Version 2 allows no processes in a group that has controllers for its children.
        let leaf = try makeChild("server")
        try leaf.add(getpid())
        for process in ProcessTree(getpid()).processes { try? leaf.add(process) }
        try KernelFile.write("+cpu +memory", to: cpu + "/cgroup.subtree_control")
    }

    /// Groups of servers that were killed. The kernel refuses to remove one that still has a process.
    private func removeAbandonedChildren() {
        for entry in directories.flatMap({ (try? Files.list($0)) ?? [] }) where entry.name.hasPrefix(Self.prefix) {
            let parts = entry.name.split(separator: "-")
            guard parts.count == 3, let server = Int32(parts[1]), !Files.exists("/proc/\(server)") else { continue }
            child(entry.name).remove()
        }
    }

    private func child(_ name: String) -> Cgroup {
        Cgroup(cpuDirectory: cpu + "/" + name, memoryDirectory: memory + "/" + name)
    }

    func makeChild(_ label: String) throws(LeibrixError) -> Cgroup {
        let child = child("\(Self.prefix)\(getpid())-\(label)")
        do throws(LeibrixError) { for directory in child.directories { try Files.createDirectory(directory) } } catch {
            child.remove()
            throw error
        }
        return child
    }

    func add(_ process: Int32) throws(LeibrixError) {
        for directory in directories { try KernelFile.write(String(process), to: directory + "/cgroup.procs") }
    }

    /// - Parameter weight: a multiple of the kernel's default.
    func limit(cpu processors: Int?, weight: Int, memoryBytes: Int?) throws(LeibrixError) {
        let quota = processors.map { String($0 * Self.periodMicros) }
        let bytes = memoryBytes.map { String($0) }
        if isUnified {
            try KernelFile.write("\(quota ?? "max") \(Self.periodMicros)", to: cpu + "/cpu.max")
            try KernelFile.write(bytes ?? "max", to: memory + "/memory.max")
            // Swap would let the group exceed its limit. A kernel without swap accounting has no such file.
            let swap: String = memory + "/memory.swap.max"
            if Files.exists(swap) { try KernelFile.write(bytes == nil ? "max" : "0", to: swap) }
        } else {
            try KernelFile.write(String(Self.periodMicros), to: cpu + "/cpu.cfs_period_us")
            try KernelFile.write(quota ?? "-1", to: cpu + "/cpu.cfs_quota_us")
            try KernelFile.write(bytes ?? "-1", to: memory + "/memory.limit_in_bytes")
        }
        try setWeight(percent: weight * 100)
    }

    /// Of the kernel's default.
    func setWeight(percent: Int) throws(LeibrixError) {
        guard !isUnified else { return try KernelFile.write(String(percent), to: cpu + "/cpu.weight") }
        // Here a group competes with each of the server's threads, not with the server as a whole.
        let shares = percent * 1_024 * sysconf(Int32(_SC_NPROCESSORS_ONLN)) / 100
        try KernelFile.write(String(shares), to: cpu + "/cpu.shares")
    }

    var isEmpty: Bool { KernelFile.words(cpu + "/cgroup.procs").isEmpty }

    /// Whether the kernel has killed one of its processes for lack of memory.
    var hasRunOutOfMemory: Bool {
        let words = KernelFile.words(memory + (isUnified ? "/memory.events" : "/memory.oom_control"))
        return zip(words, words.dropFirst()).contains { $0 == "oom_kill" && $1 != "0" }
    }

    func remove() { for directory in directories { unsafe rmdir(directory) } }
}
