import Base
import Definitions

@testable import Provisioning

func configuration(_ texts: String..., variables: [String: String] = [:]) throws -> TenantConfiguration {
    let files = texts.enumerated().map { SourceFile(path: "\($0).sql", text: $1) }
    var read = try TenantConfiguration(files, .init(tenant: "default", user: "admin", variables: variables))
    let schema = Definition(.schema, name: "public")
    read.objects[schema.key] = read.objects[schema.key] ?? schema
    return read
}

/// Every object whose text differs gets the cautious revision, but for one that is replaced in place.
func plan(from old: String, to new: String, prunes: Bool = true, replacing name: String = "") throws -> TenantPlan {
    var options = PlanOptions()
    options.prunes = prunes
    let server = try configuration(old)
    let target = Target(files: try configuration(new), server: server, options)
    let revisions = Dictionary(
        uniqueKeysWithValues: target.unsettled.map {
            ($0.key, $0.key.name == name ? Revision.replacement : Revision(replacing: $0.kind))
        })
    return try TenantPlan(tenant: "default", server: server, target: target, revisions: revisions)
}

extension TenantPlan {
    /// The first three words of each statement, with BEGIN and COMMIT.
    var outline: [String] {
        batches.flatMap { batch in
            let heads = batch.steps.flatMap(\.statements).map {
                $0.split(separator: " ").prefix(3).joined(separator: " ")
            }
            return batch.isTransaction ? ["BEGIN"] + heads + ["COMMIT"] : heads
        }
    }

    var accessLines: [String] { access.map { "\($0.role) \($0.direction) \($0.what)" } }
}
