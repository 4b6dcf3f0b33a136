// A database and its one session. Calls in progress are counted, so that `close` can cancel them and wait for them
// before the engines go away.
internal import Base
internal import CLeibrix
internal import DatasetEngine
internal import Leibrix
internal import Platform
internal import Synchronization

final class ConnectionHandle: Handle, Sendable {
    private struct State {
        var open: (database: Leibrix, session: LeibrixSession)?
        var activeCalls = 0
        var streams: [ObjectIdentifier: StreamHandle] = [:]
        /// Of streams whose statements are starting.
        var sessions: [ObjectIdentifier: LeibrixSession] = [:]
    }

    /// nil once started or closed. Held throughout `start` and `close`.
    private let builder: Mutex<LeibrixBuilder?>
    private let state = Lock(State())
    private let sessionTurn = Mutex(())
    private let callEnded = Doorbell()

    init(directory: String?) throws(LeibrixError) {
        guard directory != "" else {
            throw LeibrixError(.invalidValue, "the directory's name is empty", hint: "Name one, or leave it out.")
        }
        builder = Mutex(directory.map(Leibrix.builder().storage) ?? Leibrix.builder())
    }

    var isClosed: Bool { state.withLock { $0.open == nil } }

    func setOption(_ name: String, _ value: String) throws {
        try builder.withLock { builder in
            guard let current = builder else { throw Self.started }
            builder = try current.option(name, value)
        }
    }

    func start() throws {
        try builder.withLock { builder in
            guard let settings = builder else { throw Self.started }
            lbx_ignore_broken_pipes()
            if let loader = Self.loader { LoaderMain.use(program: loader) }
            let database = try blocking { try await settings.build() }
            let session = try database.session()
            state.withLock { $0.open = (database, session) }
            builder = nil
        }
    }

    /// The executable that reads sources: in an installation's bin, or beside the library in a build folder.
    private static let loader: String? = {
        guard let path = try? unsafe string(lbx_library_path()), let library = Files.resolved(path),
            let slash = library.lastIndex(of: "/")
        else { return nil }
        return ["../bin/leibrix", "leibrix"].compactMap { Files.resolved("\(library[..<slash])/\($0)") }.first
    }()

    func close() throws {
        try builder.withLock { builder in
            builder = nil
            guard let (database, session) = state.withLock({ $0.open.take() }) else { return }
            // Repeated, because a cancellation misses a statement that is only about to start.
            while case let now = state.withLock({ $0 }), now.activeCalls > 0 || !now.streams.isEmpty {
                for running in [session] + now.sessions.values { running.cancel() }
                for stream in now.streams.values { stream.cancel(reason: Self.closed) }
                callEnded.wait(milliseconds: 20)
            }
            try blocking {
                await session.close()
                await database.shutdown()
            }
        }
    }

    func interrupt() { state.withLock { $0.open?.session }?.cancel() }

    func withDatabase<T>(_ body: (Leibrix) throws -> T) throws -> T { try call { database, _ in try body(database) } }

    func warnings() throws -> [LeibrixError] { try call { _, session in session.warnings } }

    func withSession<T: Sendable>(_ body: @escaping @Sendable (LeibrixSession) async throws -> T) throws -> T {
        try sessionTurn.withLock { _ in try call { _, session in try blocking { try await body(session) } } }
    }

    func queryStream(_ sql: String, _ parameters: [Parameter]) throws -> StreamHandle {
        try withDatabase { database in
            let session = try database.session()
            state.withLock { $0.sessions[ObjectIdentifier(session)] = session }
            defer { state.withLock { $0.sessions[ObjectIdentifier(session)] = nil } }
            do {
                let rows = try blocking { try await session.query(sql, bound: parameters, closesSession: true) }
                return makeStream(QueryBatches(rows: rows, session: session))
            } catch {
                try blocking { await session.close() }
                throw error
            }
        }
    }

    /// A stream that ends with the connection. Call it inside `withDatabase`.
    func makeStream(_ source: any BatchSource) -> StreamHandle {
        let stream = StreamHandle(source) { [self] stream in
            state.withLock { $0.streams[ObjectIdentifier(stream)] = nil }
            callEnded.ring()
        }
        state.withLock { $0.streams[ObjectIdentifier(stream)] = stream }
        return stream
    }

    private func call<T>(_ body: (Leibrix, LeibrixSession) throws -> T) throws -> T {
        let open = state.withLock { state in
            state.activeCalls += 1
            return state.open
        }
        defer {
            state.withLock { $0.activeCalls -= 1 }
            callEnded.ring()
        }
        guard let open else { throw Self.closed }
        return try body(open.database, open.session)
    }

    private static let closed = LeibrixError(.shuttingDown, "the database is not open", hint: "Open it first.")
    private static let started = LeibrixError(
        .configuration, "the connection has already been started or closed", hint: "Create another.")
}
