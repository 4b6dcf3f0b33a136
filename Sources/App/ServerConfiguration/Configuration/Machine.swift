// What this machine has, for defaults that fit it.
internal import Glibc
internal import Platform

public enum Machine {
    /// Processors this process may use.
    public static let processors = max(1, min(Cores.count, ControlGroup.own.processorsMax ?? Int.max))

    /// Physical memory in bytes, or the control group's limit where that is lower.
    public static let memoryBytes = min(Int(sysconf(Int32(_SC_PHYS_PAGES))) * Int(sysconf(Int32(_SC_PAGESIZE))), ControlGroup.own.memoryMax ?? Int.max)
}
