internal import Base
internal import Columnar
internal import Connectors
internal import Platform
internal import StreamEngine

/// What a transactional sink keeps in its local file. Epochs are this server's, unless they are called the target's.
struct SinkLedger {
    /// The sink's name at its target.
    var identity = "leibrix-" + Value.hexadecimal(Random.bytes(12))
    var committed: Int64?
    var attempted: Int64?
    /// The target's epoch less this server's. Not zero once the sink was continued after a restore.
    var epochOffset: Int64 = 0
    /// How many rows behind `committed` the target has too: fewer than the next epoch has.
    var skippedRows = 0
    /// Of all rows that the target had at `committed`, with the skipped ones.
    var tally: SinkTally?
    /// Where the log ended at the first start since the target was last found in order. If that start followed a restore,
    /// epochs up to here name the same rows as on the original server, and later ones do not.
    var sharedThrough: Int64?
    /// False where an earlier release wrote it, which may have run for long since a restore without noting that.
    private(set) var tracksStarts = true

    /// nil where there is no such file.
    static func read(_ path: String?) throws(LeibrixError) -> SinkLedger? {
        guard let path, Files.exists(path) else { return nil }
        let json = try JSON.parse(utf8: try Files.read(path))
        guard let identity = json["identity"]?.string else {
            throw LeibrixError(
                .streamStateCorrupt, "a sink's state cannot be read", detail: path, hint: StreamHost.sinkLossHint)
        }
        var ledger = SinkLedger()
        (ledger.identity, ledger.tracksStarts) = (identity, json["epoch_offset"] != nil)
        (ledger.committed, ledger.attempted) = (json["committed"]?.integer, json["attempted"]?.integer)
        (ledger.epochOffset, ledger.sharedThrough) = (json["epoch_offset"]?.integer ?? 0, json["shared"]?.integer)
        ledger.skippedRows = Int(json["skipped_rows"]?.integer ?? 0)
        if let rows = json["rows"]?.integer, let digest = json["digest"]?.string.flatMap({ Int64($0) }) {
            ledger.tally = SinkTally(rows: rows, digest: digest)
        }
        return ledger
    }

    func write(to path: String?, _ disk: any Disk) throws(LeibrixError) {
        guard let path else { return }
        let json: JSON = [
            "identity": .string(identity), "committed": .optional(committed), "attempted": .optional(attempted),
            "epoch_offset": .integer(epochOffset), "skipped_rows": .integer(Int64(skippedRows)),
            "rows": .optional(tally?.rows), "digest": .optional(tally.map { String($0.digest) }),
            "shared": .optional(sharedThrough),
        ]
        try disk.replaceFile(path, with: Array(json.text().utf8))
    }

    /// The target has all rows up to an epoch.
    mutating func advance(to epoch: Int64) {
        if epoch > committed ?? 0 { (committed, skippedRows) = (epoch, 0) }
    }

    /// Goes on as if the target's epoch named these rows.
    mutating func align(targetEpoch: Int64, with epoch: Int64, skipping rows: Int) {
        (committed, attempted, skippedRows, epochOffset) = (epoch, epoch, rows, targetEpoch - epoch)
    }
}
