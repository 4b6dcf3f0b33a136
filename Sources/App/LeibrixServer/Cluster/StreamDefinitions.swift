// In a cluster the definitions of a tenant's streams lie in its home, as one JSON object of names and texts. They hold positions of the streams' log,
// so they have to reach the standby with it and be fenced with it.
internal import Backups
internal import Base
internal import ClusterStore
internal import ControlStore
internal import Platform
internal import StreamEngine

final class StreamDefinitions: ControlStore {
    static let file = DataLayout.streamDefinitionsFile

    private let storage: TenantStorage
    private let worker: any ControlStore
    /// nil for a task, whose home exists before its first definition.
    private let coordinator: DatabaseCoordinator?
    private let state: Lock<ControlState>

    init(_ storage: TenantStorage, worker: any ControlStore, _ coordinator: DatabaseCoordinator?) throws(LeibrixError) {
        self.storage = storage
        self.worker = worker
        self.coordinator = coordinator
        var found = ControlState()
        let path = storage.folder + "/" + Self.file
        if Files.exists(path) { for member in try JSON.parse(utf8: try Files.read(path)).members ?? [] { found.settings[member.name] = member.value.string } }
        state = Lock(found)
    }

    var fence: Int64 { worker.fence }
    func nextVersion() throws(LeibrixError) -> Int64 { try worker.nextVersion() }
    func load() -> ControlState { state.withLock { $0 } }
    /// The home's disk is what ends writes.
    func close() {}

    func commit(_ writes: [ControlWrite]) throws(LeibrixError) -> Int64 {
        if !writes.isEmpty { try coordinator?.claimHome() }
        return try state.withLock { (state) throws(LeibrixError) in
            var settings = state.settings
            for write in writes {
                switch write {
                case .put(.setting(let name, let value)): settings[name] = value
                case .delete(.setting(let name)): settings[name] = nil
                default: throw LeibrixError(.internal, "a home keeps definitions of streams alone")
                }
            }
            let json = JSON.object(settings.sorted { $0.key < $1.key }.map { JSON.Member($0.key, .string($0.value)) })
            try storage.disk.replaceFile(storage.folder + "/" + Self.file, with: Array(json.text(indent: true).utf8))
            state.settings = settings
            state.revision += 1
            return state.revision
        }
    }
}
