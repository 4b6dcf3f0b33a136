internal import Base
internal import Catalog
internal import DuckDBKit
internal import LakeFormats
internal import Platform

/// A source that says, table by table, where the files are and perhaps how to reach them.
protocol VendingAdapter: SourceAdapter {
    /// Installs new credentials, and returns what `VendedCredentials` reads their expiry from.
    func renewCredentials(_ table: [String], _ connection: Connection) throws(LeibrixError) -> JSON
}

/// Replaces temporary credentials while a load runs, which may take longer than they last. DuckDB looks a secret up
/// whenever it opens a file, and finds the newest even within a statement (live_secrets.hpp).
final class CredentialRenewal: Sendable {
    private static let checkMS = 500
    /// For credentials that do not say when they expire.
    private static let periodMS: Int64 = 60_000
    private static let retryMS: Int64 = 2_000

    /// When the next renewal is due; nil once the load has ended. Held during a renewal.
    private let dueMS: Lock<Int64?>
    private let ticker = Lock<Ticker?>(nil)

    /// nil where the catalog's credentials do not change.
    init?(_ adapter: any SourceAdapter, _ table: [String], _ poll: SourcePoll, _ database: LoaderDatabase) {
        let (catalog, lakes, clock) = (adapter.catalog, database.lakes, database.lakes.configuration.clock)
        let isVended = (catalog.isREST || catalog.type == .unity) && catalog["access_delegation"] != "none"
        guard isVended || catalog.isLake && catalog.usesCredentialChain else { return nil }
        dueMS = Lock(Self.due(poll.response, nowMS: clock.wallMicros() / 1_000))
        let started = Ticker(name: "credentials", milliseconds: Self.checkMS) { [weak self] in
            self?.dueMS.withLock { dueMS in
                let now = clock.wallMicros() / 1_000
                guard let due = dueMS, now >= due else { return }
                do throws(LeibrixError) {
                    let connection = try database.sharedDatabase(of: catalog.tenant).connect()
                    var response = JSON.null
                    if let vending = adapter as? any VendingAdapter {
                        response = try vending.renewCredentials(table, connection)
                    } else {
                        try ObjectStore(catalog, lakes).install(connection)
                    }
                    dueMS = Self.due(response, nowMS: now)
                } catch {
                    Log.warning("datasets.credentials", .text("catalog", catalog.name), .text("error", error.message))
                    dueMS = now + Self.retryMS
                }
            }
        }
        ticker.withLock { $0 = started }
    }

    /// After half of the time that the credentials in a catalog's answer have left.
    private static func due(_ response: JSON?, nowMS: Int64) -> Int64 {
        nowMS + (VendedCredentials(response).expiryMS.map { max(($0 - nowMS) / 2, 0) } ?? periodMS)
    }

    /// No secret is installed after this returns: the instance goes on to other requests.
    func stop() {
        ticker.withLock { $0?.stop() }
        dueMS.withLock { $0 = nil }
    }
}
