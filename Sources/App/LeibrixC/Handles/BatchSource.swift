internal import Base
internal import Columnar
internal import Leibrix
internal import StreamHost

/// What a stream handle reads: a query or a subscription. Only `cancel` is called concurrently with the others.
protocol BatchSource: Sendable {
    var columns: [DataType.Field] { get }
    var warnings: [LeibrixError] { get }
    /// A batch that is available without waiting.
    func poll() throws(LeibrixError) -> Batch?
    /// nil at the end.
    func next() async throws(LeibrixError) -> Batch?
    func cancel()
    func close() async
}

extension StreamSubscription: BatchSource {
    var warnings: [LeibrixError] { [] }
    func close() { cancel() }
}

struct QueryBatches: BatchSource {
    let rows: QueryRows
    let session: LeibrixSession

    var columns: [DataType.Field] { rows.columns }
    var warnings: [LeibrixError] { rows.warnings }
    func poll() -> Batch? { nil }
    func next() async throws(LeibrixError) -> Batch? { try await rows.nextBatch() }
    func cancel() { session.cancel() }
    func close() async { await rows.close() }
}
