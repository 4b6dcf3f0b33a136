internal import Base
internal import ColumnStore
internal import Columnar
internal import DuckDBKit

/// One version of a stored subquery's rows. As in a table, each row group is an epoch whose cells never change: a patch
/// hides some rows, and appends a group.
struct StoredRows: Sendable {
    final class Group: Sendable {
        /// They ascend, and none is used twice in one build's versions.
        let number: Int
        let image: RowGroupImage
        let visible: RowBitmap?
        /// The patch that last changed it, or 0, and its time.
        let revision: Int
        let changedAt: Double

        init(
            number: Int, _ image: RowGroupImage, visible: RowBitmap? = nil, revision: Int = 0,
            at changedAt: Double = -.infinity
        ) {
            (self.number, self.image, self.visible) = (number, image, visible)
            (self.revision, self.changedAt) = (revision, changedAt)
        }

        var count: Int { visible?.count ?? image.rows }
        var epoch: UInt64 { TableEpoch.id(group: number, hidden: revision) }
    }

    /// What all versions share.
    struct Layout: Sendable {
        /// Rollups are kept on disk under it, and must not be found for other rows.
        let id: String
        let columns: [DataType.Field]
        /// The first column is a time, by which the build has sorted its rows.
        let isSorted: Bool
    }

    let layout: Layout
    let groups: [Group]
    let snapshot: RelationSnapshot

    init(_ layout: Layout, _ groups: [Group]) throws(LeibrixError) {
        (self.layout, self.groups) = (layout, groups)
        let scanned: [RowGroup] = groups.map { group in
            unsafe RowGroup(
                rows: group.image.rows, columns: group.image.layouts, visible: group.visible?.pointer,
                firstRowID: Int64(group.number * rowGroupRowsMax), owner: group)
        }
        snapshot = try RelationSnapshot(
            columns: layout.columns.map { RelationColumn($0.name, $0.type) }, rowGroups: scanned)
        var identity = DatasetIdentity(id: layout.id, timeColumn: layout.isSorted ? layout.columns.first?.name : nil)
        identity.epochs = groups.map { ($0.epoch, 1) }
        snapshot.identify(as: identity)
    }

    var count: Int { groups.reduce(0) { $0 + $1.count } }
    var hiddenCount: Int { snapshot.rowCount - count }
    var bytes: Int { groups.reduce(0) { $0 + $1.image.bytes } }
    var unpackedBytes: Int { groups.reduce(bytes) { $0 + $1.image.bytesSavedByPacking } }

    func settledEpochs(at now: Double) -> Set<UInt64> {
        Set(groups.filter { now - $0.changedAt >= StoredLimits.settledSeconds }.map(\.epoch))
    }
}

/// Packs batches into row groups.
struct RowPacker {
    private let builder: RowGroupBuilder
    private var images: [RowGroupImage] = []
    private(set) var rows: Int = 0
    /// Of the full groups.
    private(set) var bytes: Int = 0

    init(_ columns: [DataType.Field]) throws(LeibrixError) {
        builder = try RowGroupBuilder(types: columns.map(\.type), packs: true)
    }

    mutating func append(_ batch: Batch) throws(LeibrixError) {
        var row: Int = 0
        while row < batch.rowCount {
            row += try builder.append(batch, from: row)
            if builder.isFull { seal() }
        }
        rows += row
    }

    mutating func finish() -> [RowGroupImage] {
        seal()
        return images
    }

    private mutating func seal() {
        guard let image = builder.seal() else { return }
        images.append(image)
        bytes += image.bytes
    }
}
