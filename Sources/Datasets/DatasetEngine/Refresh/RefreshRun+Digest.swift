// Copies of a source without snapshots, in a cluster. See `LoadMark`.
internal import Acceleration
internal import Base
internal import Catalog
internal import Platform

extension RefreshRun {
    private var comparesCopies: Bool {
        engine.configuration.clusterSecret != nil && !SourceAdapters.make(catalog, engine.configuration).marksAreExact
    }

    /// Whether the cluster's READY set has other rows than this copy, although the source's mark has not moved. The
    /// source is then read once more. Rows that differ at each reading, as those of now() do, would otherwise make
    /// the workers overtake each other for ever.
    func mustCompare(_ dataset: DatasetState, polled: String) -> Bool {
        guard comparesCopies, let own = dataset.record.sourceMark, let ready = engine.configuration.readyMark(key)
        else { return false }
        return own != ready && LoadMark(ready).digest != nil && dataset.markOfDifferingCopies != polled
    }

    /// Adds the digest of the rows that the dataset will have to the plan's mark. `written` are the new epochs.
    func digested(_ plan: LoadOutline, written: [EpochRecord], _ loader: LoaderWorker) throws(LeibrixError)
        -> LoadOutline
    {
        guard comparesCopies else { return plan }
        let dataset: DatasetState = try unpinnedDataset()
        var plan: LoadOutline = plan
        var mark = LoadMark(plan.mark)
        let epochs: [EpochRecord] = written + plan.kept.compactMap { dataset.epochs[$0]?.record }
        if plan.isEmpty, plan.columns == dataset.record.columns {
            mark.digest = dataset.record.sourceMark.flatMap { LoadMark($0).digest }
        }
        if mark.digest == nil {
            // Such a load has not read all rows, so it equals no other.
            let isPartial: Bool =
                !plan.skipped.isEmpty || epochs.contains { $0.eviction != nil }
                || (replacement ?? dataset.spec).selection.refreshWindow != nil
            mark.digest =
                isPartial
                ? LoadMark.digest(SipHash.Result(Random.integer(UInt64.self), Random.integer(UInt64.self)))
                : try digest(of: epochs, plan.columns, id: dataset.record.id, loader)
        }
        plan.mark = mark.text
        let ready: String? = engine.configuration.readyMark(key)
        let differs: Bool = isComparing && ready != plan.mark
        engine.state.withLock { $0.datasets[key]?.markOfDifferingCopies = differs ? polledMark : nil }
        return plan
    }

    private func digest(of epochs: [EpochRecord], _ columns: [ColumnDefinition], id: Int64, _ loader: LoaderWorker)
        throws(LeibrixError) -> String
    {
        // The same at all workers, and unknown to whoever writes the rows.
        let secret: [JSON] = ["low", "high"].map {
            .integer(Int64(bitPattern: stableHash([$0, String(id), engine.configuration.clusterSecret ?? ""])))
        }
        // A copy that has seen a column being added has it last.
        let sorted: [ColumnDefinition] = columns.sorted { $0.foldedName < $1.foldedName }
        let answer: JSON = try loader.ask([
            "do": "digest", "key": .array(secret), "columns": .array(sorted.map(\.json)),
            "segments": .array(epochs.flatMap(\.segments).map(\.json)),
        ])
        guard let digest = answer["digest"]?.string else { throw LeibrixError(.internal, "the loader gave no digest") }
        return digest
    }
}

extension LoaderService {
    /// Answers `digest`.
    func digest(_ request: JSON) throws(LeibrixError) -> JSON {
        guard let key = request["key"]?.all(\.integer), key.count == 2,
            let columns = request["columns"]?.all({ ColumnDefinition(json: $0) }),
            let files = request["segments"]?.all({ SegmentRecord(json: $0) })
        else { throw Self.unknown(request) }
        let digest = RowDigest(columns, key: (UInt64(bitPattern: key[0]), UInt64(bitPattern: key[1])))
        let sum: RowDigest.Sum? = try segments.withRows(
            of: segments.paths(of: files), columns: columns, threads: configuration.loaderThreads
        ) { (connection) throws(LeibrixError) in
            begin(connection)
            return try digest.sums(of: SegmentReader.relation, by: "0::BIGINT", connection, isConfined: false)[0]
        }
        return ["digest": .string(LoadMark.digest(sum?.hashes ?? .zero))]
    }
}
