public import Base
public import Columnar

extension StreamEngine {
    /// Gives a stream rows that one of its inputs has had before the stream was made, as if they came now. They are never late.
    /// Throws `streamUndefined`.
    public func begin(_ stream: String, with batches: [Batch], of input: String) throws(LeibrixError) {
        let key = input.lowercased()
        try withGate { () throws(LeibrixError) in
            guard let pipeline = streams[stream.lowercased()], let read = relation(key) else {
                throw LeibrixError(.streamUndefined, "stream \"\(stream)\" does not exist")
            }
            let reader = ChunkReader(read.node.types)
            let watermark = streams[key]?.outlet.watermark ?? .min
            for (name, head) in pipeline.heads where name == key {
                for batch in batches {
                    for start in stride(from: 0, to: batch.rowCount, by: StreamLimits.chunkRowsMax) {
                        let end = min(start + StreamLimits.chunkRowsMax, batch.rowCount)
                        reader.read(batch, start..<end)
                        head.push(Chunk(count: end - start, columns: reader.columns, mark: .min))
                        head.rest()
                    }
                }
                if watermark > .min { head.advance(watermark) }
                head.settle()
            }
        }
    }

    /// What a stream has without any row leaves it: the one group of an aggregate without GROUP BY.
    public func settle(_ stream: String) {
        enter { for (_, head) in streams[stream.lowercased()]?.heads ?? [] { head.settle() } }
    }

    /// Whether rows of a stream go by the clock alone.
    public func goesByClock(_ stream: String) -> Bool { enter { streams[stream.lowercased()]?.relation.node.hasValidity ?? false } }
}

extension PlanNode {
    fileprivate var hasValidity: Bool {
        switch kind {
        case .input: false
        case .arrival(let child, let plan): plan.validity != nil || plan.isTime || child.hasValidity
        case .filter(let child, _), .project(let child, _), .group(let child, _, _), .window(let child, _, _, _), .top(let child, _), .lookup(let child, _), .over(let child, _):
            child.hasValidity
        case .union(let children): children.contains(where: \.hasValidity)
        case .join(let left, let right, _): left.hasValidity || right.hasValidity
        }
    }
}
