// The real records of a leader and three workers, whose engines hear of each change late. They create, replace, rename,
// restrict, load and drop datasets in a seeded order, as `DatasetEngine` writes those steps.
import Base
import Catalog
import ControlStore
import Testing

@testable import ClusterStore

private struct Seeded: RandomNumberGenerator {
    var state: UInt64

    mutating func next() -> UInt64 {
        state &+= 0x9E37_79B9_7F4A_7C15
        let mixed = (state ^ state >> 30) &* 0xBF58_476D_1CE4_E5B9
        return mixed ^ mixed >> 27
    }
}

private struct Worker {
    var store = WorkerRecords()
    var heard = 0
    /// What the store has heard and the engine has not.
    var news: [[ControlWrite]] = []
    var engine: [TenantName: DatasetRecord] = [:]

    mutating func follow(_ writes: [ControlWrite]) {
        for write in writes {
            if case .put(.dataset(let record)) = write { engine[record.spec.key] = record }
            if case .delete(.dataset(let key)) = write { engine[key] = nil }
        }
    }
}

private struct Simulation {
    var random: Seeded
    var leader = LeaderRecords()
    var log: [[String: String?]] = []
    var workers = [Worker(), Worker(), Worker()]
    var now: Int64 = 1
    var switches = 0
    /// The newest that each dataset's current version has had, by id.
    var newest: [Int64: (version: Int64, access: Int64)] = [:]

    mutating func step() {
        now += 1
        let place = Int.random(in: workers.indices, using: &random)
        switch Int.random(in: 0..<10, using: &random) {
        case 0...2 where workers[place].heard < log.count:
            let writes = workers[place].store.hear(log[workers[place].heard])
            workers[place].store.apply(writes)
            workers[place].news.append(writes)
            workers[place].heard += 1
        case 3...5 where !workers[place].news.isEmpty:
            let writes = workers[place].news.removeFirst()
            workers[place].follow(writes)
        case 6...8: try? commit(statement(workers[place].engine.values.sorted { $0.spec.key < $1.spec.key }), at: place)
        default: break
        }
    }

    private mutating func statement(_ known: [DatasetRecord]) -> [ControlWrite] {
        let name = ["a", "b"].randomElement(using: &random)!
        guard var record = known.first(where: { $0.spec.isNamed && $0.spec.name == name }) else {
            var spec = DatasetSpec(tenant: "t", name: name, source: ["lake", "d"])
            if known.contains(where: { $0.spec.key == spec.key }) { spec.binding.storageName = "\(name)@\(now)" }
            return [.put(.dataset(DatasetRecord(spec: spec, createdMicros: now)))]
        }
        let other = known.first { !$0.spec.isNamed && $0.id == record.id }
        switch Int.random(in: 0..<12, using: &random) {
        case 0: return [.delete(.dataset(record.spec.key))]
        case 1: return known.filter { !$0.spec.isNamed }.prefix(1).map { .delete(.dataset($0.spec.key)) }
        case 2:
            (record.spec.binding.storageName, record.spec.name) = (record.spec.key.name, name == "a" ? "b" : "a")
            record.spec.binding.changes += 1
        case 3: record.spec.access.version += 1
        case 4: break  // A refresh that has found no change writes the record as its engine has it.
        case 5, 6:
            var epoch = EpochRecord(
                tenant: "t", dataset: record.spec.key.name, epochID: "e", version: now, state: .ready, rows: record.id,
                createdMicros: now)
            (epoch.datasetID, record.flippedMicros) = (record.id, now)
            return [.put(.dataset(record)), .put(.epoch(epoch))]
        default: return replacement(of: record, other)
        }
        return [.put(.dataset(record))]
    }

    private func replacement(of current: DatasetRecord, _ other: DatasetRecord?) -> [ControlWrite] {
        guard var next = other, next.spec.version == current.spec.version + 1 else {
            var spec = current.spec
            (spec.version, spec.binding) = (spec.version + 1, DatasetBinding())
            (spec.binding.storageName, spec.binding.standing) = ("\(spec.name)@\(now)", .incoming(worker: "w"))
            return [.put(.dataset(DatasetRecord(spec: spec, createdMicros: current.id)))]
        }
        var (old, binding) = (current, next.spec.binding)
        (binding.standing, binding.changes) = (.current, binding.changes + 1)
        next.spec = old.spec.replaced(by: next.spec, revision: next.spec.revision)
        (next.spec.binding, old.spec.binding.standing) = (binding, .outgoing)
        old.spec.binding.changes += 1
        return [.put(.dataset(old)), .put(.dataset(next))]
    }

    /// As `WorkerStore.commit` does.
    private mutating func commit(_ wanted: [ControlWrite], at place: Int) throws {
        let writes = try workers[place].store.reconciled(wanted)
        let definitions = workers[place].store.definitions(in: writes)
        leader.done(try leader.define(definitions, ClusterKeys()))
        if !definitions.isEmpty {
            log.append(Dictionary(uniqueKeysWithValues: definitions.map { ($0.path, $0.value) }))
        }
        for definition in definitions { workers[place].store.known[definition.path] = definition.value }
        for proposal in workers[place].store.proposals(in: writes) {
            #expect(proposal.epochs.allSatisfy { $0.rows == proposal.createdMicros })
        }
        if definitions.count == 2 { switches += 1 }
        workers[place].store.apply(writes)
        workers[place].follow(wanted)
        check()
    }

    private mutating func check() {
        var current: [DatasetRecord] = []
        for case .dataset(let record) in leader.records where record.spec.isNamed { current.append(record) }
        #expect(Set(current.map(\.spec.name)).count == current.count, "one dataset has each name")
        #expect(Set(current.map(\.id)).count == current.count, "a dataset has one current version")
        for record in current {
            let before = newest.updateValue((record.spec.version, record.spec.access.version), forKey: record.id)
            #expect(record.spec.version >= before?.version ?? 0, "no version comes back")
            #expect(record.spec.access.version >= before?.access ?? 0, "no change of rights is lost")
        }
    }
}

struct VersionSimulationTests {
    @Test(arguments: 1...20) func lateWorkersUndoNothing(seed: Int) {
        var simulation = Simulation(random: Seeded(state: UInt64(seed)))
        for _ in 0..<1_500 { simulation.step() }
        #expect(simulation.switches > 0)
    }
}
