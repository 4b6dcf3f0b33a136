/// A dataset as the control store keeps it: its spec, and what it serves.
public struct DatasetRecord: Sendable, Hashable {
    public var spec: DatasetSpec
    /// Columns of the READY set; empty until its first load is planned.
    public var columns: [ColumnDefinition]
    /// The snapshot of the READY set; nil until the first whole set is READY.
    public var snapshotID: String?
    /// What the last poll saw of the source; equal means that there is nothing to load.
    public var sourceMark: String?
    /// When it was created. This is also its `id`.
    public var createdMicros: Int64
    /// When the READY set last changed.
    public var flippedMicros: Int64?
    /// How the files of the READY set were read.
    public var fileNotes: [FileNote] = []
    /// Of a dataset whose source names no sheet.
    package var sheets = SheetBindings()
    /// Of `columns`.
    package var origins = ColumnOrigins()
    /// The alterable options that the READY set was planned with. nil for a set of a release before 0.8.
    package var loadedOptions: String?
    /// The columns that its WHERE and dimensions read and that it does not load, with the types that they had then.
    package var filterColumns: [ColumnDefinition] = []
    /// When a load first brought the source's state that it serves. A new version of the same rows leaves it alone.
    package var changedMicros: Int64?
    /// The conditions of the checks that all epochs of the READY set have passed in their loads.
    package var passedChecks: [String] = []

    public init(
        spec: DatasetSpec, columns: [ColumnDefinition] = [], snapshotID: String? = nil, sourceMark: String? = nil,
        createdMicros: Int64, flippedMicros: Int64? = nil
    ) {
        self.spec = spec
        self.columns = columns
        self.snapshotID = snapshotID
        self.sourceMark = sourceMark
        self.createdMicros = createdMicros
        self.flippedMicros = flippedMicros
    }
}

extension DatasetRecord {
    /// Stays through renames and new versions, and is never given to another dataset. It is the time of creation,
    /// which every release stores and sends, moved past all ids that the creating process has seen.
    package var id: Int64 { createdMicros }

    /// Whether an epoch was loaded for this dataset, and not for an earlier one with its key.
    package func owns(_ epoch: EpochRecord) -> Bool {
        epoch.datasetKey == spec.key && (epoch.datasetID.map { $0 == id } ?? (epoch.createdMicros >= createdMicros))
    }
}
