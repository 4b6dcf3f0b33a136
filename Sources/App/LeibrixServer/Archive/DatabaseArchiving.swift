// One database's table engine, opened as the process's part in an archive demands.
internal import Archive
internal import Base
package import Catalog
internal import ClusterStore
internal import DuckDBKit
internal import Mirrors
internal import Platform
internal import ServerConfiguration
internal import Session
internal import StreamHost
internal import TableEngine

extension HomeCopy: ArchivedHome {}

final class DatabaseArchiving: Sendable {
    let tables: TableEngine
    private let archiving: Archiving?
    private let name: DatabaseName
    private let uploader: DatabaseUploader?
    private let follower: DatabaseFollower?

    /// Blocks; on a follower until it has caught up.
    init(
        _ tenant: TenantRecord, _ database: String?, _ configuration: Configuration,
        _ options: TableEngineConfiguration, home: HomeCopy?
    ) throws(LeibrixError) {
        let name = DatabaseName(tenant, database: database)
        // Parts on a worker that belong to no home serve no tables.
        let archiving =
            home == nil && !configuration.cluster.store.isEmpty ? nil : configuration.integrations.archive.running
        var options = options
        if archiving?.isFollower == true { (options.directory, options.isReplica) = (nil, true) }
        // A restore may have been made to get expired rows back.
        options.expiresRows = archiving?.isPaused != true
        // A follower can download the file again. A home that opened would replace its standby's good copy.
        options.isolatesDamage = !options.isReplica && (home == nil || !configuration.cluster.standby)
        let tables = try TableEngine(options)
        (self.tables, self.archiving, self.name) = (tables, archiving, name)
        switch (archiving, archiving?.mode) {
        case (let archiving?, .upload(let bucket, let ownership)?):
            let status = archiving.statuses.add(name, isFollower: false)
            uploader = DatabaseUploader(name, tables, bucket, ownership, home: home, archiving.settings.options, status)
            follower = nil
        case (let archiving?, .follow(let bucket)?):
            let (status, directory) = (
                archiving.statuses.add(name, isFollower: true), archiving.cache + "/" + name.folder
            )
            follower = try archiving.awaitingFirstUpload { () throws(LeibrixError) in
                try DatabaseFollower(name, tables, bucket, directory: directory, archiving.settings.options, status)
            }
            uploader = nil
        default: (uploader, follower) = (nil, nil)
        }
    }

    /// Once the streams are open, before they and the mirrors start. Blocks.
    func start(_ streams: StreamHost?, _ mirrors: MirrorEngine?, _ sql: SQLServer, _ engine: Database)
        throws(LeibrixError)
    {
        uploader?.start(streams: streams) { [weak mirrors, archiving] in
            if let fence = archiving?.fence { mirrors?.suspend(fence) }
            mirrors?.close()
        }
        follower?.start { [weak sql] (old, new) throws(LeibrixError) in
            try sql?.announce(new, after: old, on: try engine.connect())
        }
        guard archiving?.isPaused == true || follower != nil else { return }
        let hint = follower == nil ? "Stop the server, and run leibrix resume." : "Connect to the primary."
        mirrors?.suspend(LeibrixError(.objectInUse, "mirrors do not run on this server", hint: hint, sqlState: "55000"))
    }

    /// See `DatabaseUploader.becameHome`.
    func becameHome() { uploader?.becameHome() }

    /// Whether it may be closed for being idle.
    var isSettled: Bool { uploader?.isSettled ?? true }

    /// See `DatabaseUploader.finish`.
    func finish() throws(LeibrixError) { try uploader?.finish() }

    /// `engines` closes the tables and streams. Blocks.
    func close(isEmpty: Bool, _ engines: () -> Void) {
        follower?.stop()
        uploader?.willClose()
        engines()
        uploader?.close(staysClosed: isEmpty || archiving?.isSuspending.withLock { $0 } == true)
        archiving?.statuses.remove(name)
    }
}

extension Archiving {
    /// The systems that mirrors and connectors name are another server's to use.
    package var holdsConnectors: Bool { isFollower || isPaused || fence != nil }

    func adjust(_ streams: inout StreamHostConfiguration) {
        streams.suspendsConnectors = holdsConnectors
        if isFollower { (streams.directory, streams.keepsLog) = (nil, false) }
    }

    func followerControl(_ tenant: TenantRecord, _ database: String?) -> (any FollowerControl)? {
        isFollower ? FollowerLink(archiving: self, name: DatabaseName(tenant, database: database)) : nil
    }

    /// Empty without an archive.
    package static func systemTable(_ archiving: Archiving?) -> SystemTable {
        (archiving?.statuses ?? ArchiveStatuses())
            .systemTable(firstDatabase: SQLServerConfiguration.firstDatabase, isPaused: archiving?.isPaused == true)
    }
}

extension SQLServerConfiguration {
    /// For writes that are no statements.
    var writeRefusal: LeibrixError? {
        guard follower != nil else { return fence?() }
        return LeibrixError(.readOnlyTransaction, "a follower takes no writes", hint: "Connect to the primary.")
    }
}

private struct FollowerLink: FollowerControl {
    let archiving: Archiving
    let name: DatabaseName

    var lastCommitMicros: Int64? { archiving.statuses[name]?.figures.lastCommitMicros }
    var completeMicros: Int64? { archiving.statuses[name]?.figures.completeMicros }

    func promote() throws(LeibrixError) -> LeibrixError? { try archiving.promote() }
}
