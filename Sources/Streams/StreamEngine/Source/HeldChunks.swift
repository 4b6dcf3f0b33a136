// Chunks that outlive the push they came with: cores of a stream go on with them while the next rows come. Each has a reader of its own
// and keeps its batch; they are used in turn, and one that a core still looks at is waited for.
internal import Columnar

final class HeldChunks {
    /// Chunks on their way at most.
    let slots: Int
    private let readers: [ChunkReader]
    private let pins: [SharedCounter]
    private var batches: [Batch?]
    private var next = 0

    init(_ types: [DataType], slots: Int) {
        self.slots = slots
        readers = (0..<slots).map { _ in ChunkReader(types) }
        pins = (0..<slots).map { _ in SharedCounter() }
        batches = Array(repeating: nil, count: slots)
    }

    /// Nobody looks at a chunk any more: the engine's cores are at rest when a source goes.
    deinit { for pin in pins { pin.free() } }

    /// A reader with rows of the batch, and who looks at it.
    func read(_ batch: Batch, _ rows: Range<Int>) -> (reader: ChunkReader, pin: SharedCounter) {
        next = next + 1 == slots ? 0 : next + 1
        let (reader, pin) = (readers[next], pins[next])
        if pin.value > 0 { SharedCounter.wait { pin.value == 0 } }
        batches[next] = batch
        reader.read(batch, rows)
        return (reader, pin)
    }

    /// Lets go of batches that nobody looks at.
    func release() { for index in batches.indices where pins[index].value == 0 { batches[index] = nil } }
}
