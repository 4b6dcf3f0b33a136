import Coordination
import Platform
import Testing
import Waiting

@Suite struct ReplicaTests {
    private enum Message {
        case request(Int, HeldLease.Request)
        case grant(Int, HeldLease.Request, state: Int)
        case revocation(Int, round: Int)
        case confirmation(Int, round: Int)
    }

    /// Messages are delayed, reordered and lost while the anchor's state keeps changing.
    @Test(arguments: UInt64(0)..<sized(20, soak: 1_000))
    func noReplicaAnswersFromAStateOlderThanOneThatWasShown(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        var (anchor, replicas) = (GrantedLeases(), [HeldLease](repeating: HeldLease(), count: 3))
        var (state, shown, answers, now) = (0, 0, 0, Int64(0))
        // A confirmation counts only for the grant that its revocation followed.
        var grants = [Int](repeating: 0, count: replicas.count)
        var network: [Message] = []
        for _ in 0..<3_000 {
            now += Int64(random.next() % 40)
            let replica = Int(random.next() % 3)
            switch random.next() % 20 {
            case 0: state += 1
            case 1...2: network.append(.request(replica, replicas[replica].request(nowMS: now)))
            case 3...5:
                let outdated = anchor.outdated(by: "\(state)", nowMS: now).keys.compactMap { Int($0) }.sorted()
                network += outdated.map { .revocation($0, round: grants[$0]) }
                if outdated.isEmpty { shown = state }
            case 6...9:
                guard let held = replicas[replica].state(nowMS: now).flatMap({ Int($0) }) else { break }
                #expect(held >= shown)
                (shown, answers) = (held, answers + 1)
            default:
                guard !network.isEmpty else { break }
                let message = network.remove(at: Int(random.next() % UInt64(network.count)))
                guard random.next() % 10 > 0 else { break }
                switch message {
                case .request(let from, let request):
                    guard anchor.grant("\(state)", to: "\(from)", nowMS: now) else { break }
                    grants[from] += 1
                    network.append(.grant(from, request, state: state))
                case .grant(let to, let request, let granted): _ = replicas[to].granted("\(granted)", on: request)
                case .revocation(let to, let round):
                    replicas[to].revoke()
                    network.append(.confirmation(to, round: round))
                case .confirmation(let from, let round): if grants[from] == round { anchor.revoked(from: "\(from)") }
                }
            }
        }
        #expect(answers > 0 && shown > 0)
    }

    @Test func aNewHomeEndsTheLeasesOfItsPredecessor() {
        var leases = GrantedLeases(unknownHolders: ["w2", "w3"], nowMS: 0)
        leases.revoked(from: "w2")
        let early = leases.grant("s", to: "w2", nowMS: GrantedLeases.durationMS - 1)
        let late = leases.grant("s", to: "w2", nowMS: GrantedLeases.durationMS)
        #expect(!early && late)
    }

    @Test func statementsThatFollowEachOtherKeepToOneWorker() {
        var balancer = LoadBalancer()
        for _ in 0..<100 {
            #expect(balancer.choose(among: ["w2", "w1", "w3"]) == "w2")
            balancer.started(at: "w2")
            balancer.finished(at: "w2")
        }
    }

    @Test(arguments: [3, 6, 60])
    func aBurstReachesAllWorkers(statements: Int) throws {
        var balancer = LoadBalancer()
        var running: [String: Int] = [:]
        for _ in 0..<statements {
            let chosen = try #require(balancer.choose(among: ["w2", "w1", "w3"]))
            balancer.started(at: chosen)
            running[chosen, default: 0] += 1
        }
        let least = running.values.min() ?? 0
        #expect(running.count == 3 && running.values.allSatisfy { $0 <= least + least / 2 + 1 }, "\(running)")
    }

    @Test func aBusyWorkerIsPassedOverForTheNextInOrder() {
        var balancer = LoadBalancer()
        balancer.started(at: "w1")
        #expect(balancer.choose(among: ["w1", "w3", "w2"]) == "w3")
        balancer.finished(at: "w1")
        #expect(balancer.choose(among: ["w1", "w3", "w2"]) == "w1")
    }

    @Test func statementsOnOneLargestDatasetShareAnOrder() {
        let fact = ReplicaAffinity(rows: ["a/sales": 900_000])
        #expect(ReplicaAffinity(rows: ["a/sales": 1_000_000, "a/days": 365, "a/shops": 60_000]) == fact)
        #expect(ReplicaAffinity(rows: ["a/sales": 900_000, "a/visits": 900_001]) == fact)
        #expect(fact.isLarge && !ReplicaAffinity(rows: ["a/days": 365]).isLarge)
    }

    @Test func aWorkerThatLeavesMovesOnlyItsOwnShare() {
        let workers = ["w1", "w2", "w3", "w4"]
        var shares: [String: Int] = [:]
        for number in 0..<400 {
            let affinity = ReplicaAffinity(rows: ["a/t\(number)": 1])
            let order = affinity.ranked(workers)
            #expect(affinity.ranked(workers.reversed()) == order)
            #expect(affinity.ranked(workers.dropLast()) == order.filter { $0 != "w4" })
            shares[order[0], default: 0] += 1
        }
        #expect(workers.allSatisfy { (70...130).contains(shares[$0] ?? 0) }, "\(shares)")
    }

    @Test func replicasHaveTheAnchorsReleaseAndSets() {
        var map = RoutingMap()
        let workers: [(String, String, [String: Int64])] = [
            ("home", "0.4.0", ["a": 2, "b": 5]), ("equal", "0.4.0", ["a": 2, "b": 5]),
            ("behind", "0.4.0", ["a": 1, "b": 5]), ("old", "0.3.0", ["a": 2]), ("older", "0.3.0", ["a": 2]),
        ]
        for (name, version, serving) in workers {
            map.worker(WorkerReport(name: name, address: "", version: version, serving: serving))
        }
        #expect(map.replicas(of: "home", datasets: ["a", "b"], needsAll: true).map(\.name) == ["equal"])
        #expect(map.replicas(of: "home", datasets: ["a", "b"], needsAll: false).map(\.name) == ["behind", "equal"])
        #expect(map.replicas(of: "old", datasets: ["a"], needsAll: true).isEmpty)
    }
}
