import Base
import Platform
import Testing

@testable import ResourceControl

@Suite struct ResourceControlTests {
    private func plan(_ quotas: ResourceQuota..., on count: Int32, capsByAffinity: Bool = false) -> [[Int32]?] {
        let named = quotas.enumerated().map { (name: String($0), quota: $1) }
        let plan = ProcessorPlan(named, processors: Array(0..<count), capsByAffinity: capsByAffinity)
        return named.map { plan.placements[$0.name]?.processors } + [plan.shared]
    }

    @Test func reservedProcessorsAreNobodyElses() {
        let placed = plan(.init(cpu: 1, cpuReserved: 1), .init(cpuReserved: 1), .init(cpu: 1), on: 4)
        #expect(placed == [[3], [0, 1, 2], [0, 1], [0, 1]])
    }

    @Test func withoutCgroupsCeilingsAreSpreadOverProcessors() {
        let placed = plan(.init(cpu: 2), .init(cpu: 2), .init(cpu: 9), on: 3, capsByAffinity: true)
        #expect(placed == [[0, 1], [0, 2], [0, 1, 2], [0, 1, 2]])
    }

    @Test func othersStillRunWhenEveryProcessorIsReserved() {
        let placed = plan(.init(cpuReserved: 1), .init(cpuReserved: 1), .init(cpuReserved: 1), on: 2)
        #expect(placed == [[1], [0], [0, 1], [0, 1]])
    }

    /// A kernel has the controllers in one version only, so this checks the files of version 2 in a plain directory.
    @Test func limitsAreWrittenAsVersion2TakesThem() throws {
        let folder = "/tmp/leibrix-test-\(Random.integer(UInt64.self))"
        try Files.createDirectory(folder)
        defer { try? Files.removeTree(folder) }
        try KernelFile.write("cpu memory", to: folder + "/cgroup.controllers")
        try KernelFile.write("max", to: folder + "/memory.swap.max")
        let group = Cgroup(cpuDirectory: folder, memoryDirectory: folder)
        func limits() -> [String] {
            ["cpu.max", "cpu.weight", "memory.max", "memory.swap.max"].flatMap { KernelFile.words(folder + "/" + $0) }
        }
        try group.limit(cpu: 2, weight: 20, memoryBytes: 4_096)
        #expect(limits() == ["40000", "20000", "2000", "4096", "0"])
        try group.limit(cpu: nil, weight: 1, memoryBytes: nil)
        #expect(limits() == ["max", "20000", "100", "max", "max"])
        #expect(throws: LeibrixError.self, "this process is no member") { try group.prepareForChildren() }
    }
}
