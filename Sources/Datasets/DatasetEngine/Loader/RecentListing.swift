internal import Catalog
internal import Platform

/// The last listing of plain files that a loader has made for a poll. The load that follows begins with it.
final class RecentListing: Sendable {
    private struct Listing {
        let catalog: CatalogSpec
        let table: [String]
        let poll: SourcePoll
        let atMS: Int64
    }

    private let last: Lock<Listing?> = Lock(nil)

    func keep(_ poll: SourcePoll, of table: [String], _ catalog: CatalogSpec, nowMS: Int64) {
        guard [.files, .parquet].contains(catalog.type), poll.format == nil else { return }
        last.withLock { $0 = Listing(catalog: catalog, table: table, poll: poll, atMS: nowMS) }
    }

    /// `mark` is what the engine has heard during this refresh, so the listing is as new as the refresh needs.
    func take(mark: String?, of table: [String], _ catalog: CatalogSpec, nowMS: Int64) -> SourcePoll? {
        guard let listing = last.withLock({ exchange(&$0, with: nil) }), listing.poll.mark == mark,
            listing.catalog == catalog, listing.table == table, nowMS - listing.atMS <= DatasetLimits.listingAgeMSMax
        else { return nil }
        return listing.poll
    }
}
