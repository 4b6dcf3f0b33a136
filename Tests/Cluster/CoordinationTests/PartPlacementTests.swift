import Base
import Coordination
import Testing

/// A leader whose wishes come true at once.
private struct Placer {
    var placement = PartPlacement()
    var homes: [String: HomeRecord] = [:]
    var workers: [String: WorkerReport] = [:]

    init(workers count: Int) { for number in 1...count { join("w\(number)") } }

    mutating func join(_ name: String) { workers[name] = WorkerReport(name: name, address: "") }
    mutating func declare(_ home: HomeID) { placement.parts[home] = HomeRecord(origin: "o", primary: nil) }
    mutating func decide(nowMS: Int64 = 0) -> [PartPlacement.Change] {
        placement.decide(homes: homes, workers: workers, nowMS: nowMS)
    }

    /// Returns how many parts were started or moved.
    @discardableResult mutating func settle() -> Int {
        var moves = 0
        for _ in 0..<3 {
            for case .want(let home, let worker) in decide() {
                placement.wanted[home] = worker
                guard let worker, worker != location(home) else { continue }
                placement.parts[home]?.primary = HomeRecord.Copy(worker: worker, id: "c")
                moves += 1
            }
        }
        #expect(decide().isEmpty)
        return moves
    }

    func location(_ home: HomeID) -> String? { placement.parts[home]?.primary?.worker }
    var loads: [Int] { workers.keys.map { name in placement.parts.keys.count { location($0) == name } }.sorted() }
}

@Suite struct PartPlacementTests {
    private let tasks = (0..<6).map { HomeID("t", .task("clicks", id: "1", index: $0)) }
    private func database(_ name: String) -> HomeID { HomeID("t", .database(name, id: "1")) }

    @Test func tasksAreSpreadEvenlyAndFewMove() {
        var placer = Placer(workers: 2)
        for task in tasks { placer.declare(task) }
        #expect(placer.settle() == 6 && placer.loads == [3, 3])
        placer.join("w3")
        #expect(placer.settle() == 2 && placer.loads == [2, 2, 2])
        placer.join("w4")
        #expect(placer.settle() == 1 && placer.loads == [1, 1, 2, 2])
        let held = tasks.count { placer.location($0) == "w1" }
        placer.workers["w1"]?.isDraining = true
        #expect(placer.settle() == held && placer.loads == [0, 2, 2, 2])
    }

    @Test func aTaskWithoutARunningCopyMovesNoOther() {
        var placer = Placer(workers: 3)
        for task in tasks { placer.declare(task) }
        placer.settle()
        placer.workers["w3"] = nil
        #expect(placer.decide().isEmpty)
    }

    @Test func newDatabasesAvoidTheTenantsOthersAndThenStay() {
        var placer = Placer(workers: 3)
        placer.homes["t"] = HomeRecord(origin: "o", primary: HomeRecord.Copy(worker: "w1", id: "c"))
        for name in ["a", "b"] { placer.declare(database(name)) }
        placer.settle()
        #expect([placer.location(database("a")), placer.location(database("b"))] == ["w2", "w3"])
        #expect(placer.placement.wanted.isEmpty)
        placer.placement.parts[database("b")]?.primary?.worker = "w2"
        #expect(placer.decide().isEmpty)
        placer.placement.wanted[database("b")] = PartPlacement.anyWorker
        #expect(placer.decide() == [.want(database("b"), "w3")])
    }

    @Test func aMoveEndsWithItsDestination() {
        var placer = Placer(workers: 2)
        placer.declare(database("a"))
        placer.settle()
        placer.placement.wanted[database("a")] = "w2"
        #expect(placer.decide().isEmpty)
        placer.workers["w2"] = nil
        #expect(placer.decide() == [.want(database("a"), nil)])
    }

    @Test func aDroppedPartIsRememberedUntilItsCopiesAreGone() {
        var placer = Placer(workers: 2)
        let (home, late) = (database("a"), PartPlacement.droppedKeptMS)
        placer.declare(home)
        placer.settle()
        placer.placement.parts[home]?.isDropped = true
        #expect(placer.decide().isEmpty)
        placer.workers["w1"] = nil
        #expect(placer.decide(nowMS: late).isEmpty)
        placer.join("w1")
        placer.workers["w2"]?.parts[home] = PartStatus(copy: "c")
        #expect(placer.decide(nowMS: late).isEmpty)
        placer.join("w2")
        #expect(placer.decide(nowMS: late) == [.forget(home)])
    }

    @Test func partsAreReadBackFromKeysAndReports() {
        let part = HomePart.database("a.b/ü", id: "0f")
        #expect(HomePart(part.text) == part)
        for text in ["", "view.61.1.0", "task.6.1.0", "task.61.1.-1", "task.61.a/b.0", "task.61.1.00"] {
            #expect(HomePart(text) == nil)
        }
        var report = WorkerReport(name: "w", address: "a")
        report.parts[HomeID("t", part)] = PartStatus(copy: "c", isServing: true)
        #expect(WorkerReport(json: report.json) == report)
    }
}
