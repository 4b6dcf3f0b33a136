// The life cycle of parts. Any worker may declare, move or drop one; every call blocks.
public import Base
public import Coordination
internal import EtcdClient

extension HomeKeeper {
    /// Has the leader place these parts, each of which then opens on an empty folder. Those that exist, or were
    /// dropped, stay as they are.
    public func declare(_ homes: [HomeID]) throws(LeibrixError) {
        for home in homes {
            var stored = try stored(home)
            guard stored.record == nil else { continue }
            var record = HomeRecord(origin: try validPart(of: home).id, primary: nil)
            record.term = 0
            do throws(LeibrixError) { try stored.replace(with: record) } catch {
                guard error.code == .serializationFailure else { throw error }
            }
        }
    }

    /// Closes these parts for good and deletes all their copies, also at workers that return later.
    public func drop(_ homes: [HomeID]) throws(LeibrixError) {
        for home in homes { try StoredHome.drop(home, member.client, keys: member.keys) }
    }

    /// Starts a move to a worker, or to `PartPlacement.anyWorker`.
    public func move(_ home: HomeID, to worker: String) throws(LeibrixError) {
        do throws(EtcdError) { try member.keys.move(home, to: worker, member.client) } catch {
            throw error.asLeibrixError
        }
    }

    /// Whether a database's move has ended, and it is served again.
    public func hasArrived(_ home: HomeID) throws(LeibrixError) -> Bool {
        do throws(EtcdError) {
            guard try member.client.get(.key(member.keys.wanted(home))).entries.isEmpty else { return false }
        } catch { throw error.asLeibrixError }
        return try stored(home).record?.primary.flatMap { view.map.workers[$0.worker] }?.serves(home) ?? false
    }

    /// Creates a part at this worker from the files that `fill` writes, durably, into the given folder. Does nothing
    /// for a part that has a record. Once `fill` has returned, the part comes into being even if the worker restarts,
    /// unless another worker was faster or it is dropped.
    public func seed(_ home: HomeID, fill: (String) throws(LeibrixError) -> Void) throws(LeibrixError) {
        try self.home(home).seed(origin: try validPart(of: home).id, fill: fill)
    }

    private func validPart(of home: HomeID) throws(LeibrixError) -> HomePart {
        guard let part = home.part, part.isValid else {
            throw LeibrixError(
                .invalidValue, "\(home) cannot have a home of its own",
                hint: "Use a name of at most \(HomePart.nameBytesMax) bytes.")
        }
        return part
    }
}
