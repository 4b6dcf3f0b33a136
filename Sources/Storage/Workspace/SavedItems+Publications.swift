// Each saved page has a second setting, of the kind `publication`, which is written and deleted with it:
//
//   an object   the page's `Publication`
//   null        it is not published
//   false       it was saved by a release without publishing, and was not published at the upgrade
//
// A page without one was saved by such a release, and opens to no token until `adoptEarlierPages` has decided.
public import Base
package import Catalog
package import ControlStore
public import ExploreSQL
public import Publishing
public import Visitors

/// A page's record, from which the columns that its models hide are already removed.
public struct PublishedPage: Sendable {
    public let publication: Publication
    public let models: PageModels
}

/// How a page's relations are found when it is published.
public struct PageSources: Sendable {
    let inspector: any RelationInspector
    let described: [RelationName: [RelationFacts.Column]]

    /// `described` has the columns of datasets that this process has not loaded.
    public init(_ inspector: any RelationInspector, described: [RelationName: [RelationFacts.Column]] = [:]) {
        (self.inspector, self.described) = (inspector, described)
    }
}

extension SavedItems {
    /// An administrator's save publishes a new page, and updates a published one within its record. Anyone else's
    /// changes nothing for visitors. The answer is the item, with `not_published` where tokens do not get what an
    /// administrator saved. `problem` says why the published page is closed, if it is.
    public func savePage(
        name: String, content: String, replaces: Bool, publishing sources: PageSources?, problem: String? = nil
    ) throws(LeibrixError) -> JSON {
        let all: [String: JSON] = try load()
        let isNew: Bool = all[key(.page, name)] == nil
        // A record that stays as it is must not be written back, since another worker may have just narrowed it.
        var stored: JSON? = isNew || all[key(.publication, name)] == nil ? JSON.null : Optional<JSON>.none
        var reason: String?
        if user.isAdministrator, let sources {
            if isNew {
                do throws(LeibrixError) {
                    let made: Publication = try record(content, Publication.Options(), .unhidden, all, sources)
                        .publication
                    try made.requireOpenFilters()
                    stored = made.json
                } catch { reason = error.message }
            } else if let problem {
                reason = "the page stays closed: \(problem)"
            } else if replaces, let published = try publishedPage(name, all) {
                var updated: Publication = published.publication
                reason = try updated.update(
                    to: try PageDefinition(content), model: published.models.own, sources.inspector
                )
                .map { "visitors keep the published version, because \($0)" }
                if reason == nil { stored = updated.json }
            } else {
                reason = "the page stays unpublished"
            }
        }
        let writes: [ControlWrite] = stored.map { [write($0, of: name)] } ?? []
        let item = try save(.page, name: name, content: content, replaces: replaces, with: writes)
        guard let reason else { return item }
        return .object((item.members ?? []) + [JSON.Member("not_published", .string(reason))])
    }

    /// Publishes the page as it is saved, unless this is a dry run. `last` is its record until now.
    public func publish(
        _ name: String, _ options: Publication.Options, _ columns: Publication.Columns, _ sources: PageSources,
        isDryRun: Bool
    ) throws(LeibrixError) -> (made: PublishedPage, last: Publication?) {
        let all: [String: JSON] = try load()
        let made: PublishedPage = try record(try content(of: name, all), options, columns, all, sources)
        if !isDryRun {
            try made.publication.requireOpenFilters()
            try store.commit([write(made.publication.json, of: name)])
        }
        return (made, (try? publishedPage(name, all))?.publication)
    }

    public func unpublish(_ name: String) throws(LeibrixError) {
        _ = try content(of: name, try load())
        try store.commit([write(JSON.null, of: name)])
    }

    /// nil for a page that is not published.
    public func publication(of name: String) throws(LeibrixError) -> PublishedPage? {
        let all = try load()
        _ = try content(of: name, all)
        return try publishedPage(name, all)
    }

    /// All published pages, for an administrator.
    public func publications() throws(LeibrixError) -> [(name: String, page: PublishedPage)] {
        try requireAdministrator()
        return publishedPages(try load())
    }

    /// The saved page's content, for an administrator who is about to publish it.
    public func contentToPublish(_ name: String) throws(LeibrixError) -> String { try content(of: name, try load()) }

    func publishedPage(_ name: String, _ all: [String: JSON]) throws(LeibrixError) -> PublishedPage? {
        guard all[key(.page, name)] != nil, let stored = all[key(.publication, name)], stored.members != nil else {
            return nil
        }
        var publication: Publication = try Publication(json: stored)
        let models: PageModels = try models(of: publication.page, all)
        publication.hide(by: models)
        return PublishedPage(publication: publication, models: models)
    }

    /// A record that cannot be read opens nothing, and is left out.
    private func publishedPages(_ all: [String: JSON]) -> [(name: String, page: PublishedPage)] {
        let names: [String] = all.filter { $0.key.hasPrefix(key(.page, "")) }.compactMap { $0.value["name"]?.string }
        return names.sorted().compactMap { name in (try? publishedPage(name, all)).map { (name, $0) } }
    }

    /// The records to commit with a relation's new model, and the effects on visitors. A hidden column leaves the
    /// record, so that no later model can open it again.
    func publicationsFollowing(model content: String?, of relation: String) throws(LeibrixError)
        -> (writes: [ControlWrite], effects: [String])
    {
        let all: [String: JSON] = try load()
        var changed: [String: JSON] = all
        changed[key(.model, relation)] = ["content": .string(content ?? "{}")]
        var writes: [ControlWrite] = []
        var effects: [String] = []
        for (name, page) in publishedPages(all) {
            var publication: Publication = page.publication
            guard publication.page.relations.all.contains(where: { $0.sql == relation }) else { continue }
            let new: PageModels = try models(of: publication.page, changed)
            effects += try publication.follow(from: page.models, to: new).map { "page \"\(name)\": \($0)" }
            if publication.json != all[key(.publication, name)] { writes.append(write(publication.json, of: name)) }
        }
        return (writes, effects)
    }

    /// Publishes the pages of earlier releases that an administrator owns. Returns the names of the others.
    /// `isComplete`: the inspector knows all of the tenant's relations, so one that it lacks does not exist.
    func adoptEarlierPages(_ inspector: any RelationInspector, isComplete: Bool) throws(LeibrixError) -> [String] {
        let all = try load()
        var withheld: [String] = []
        for (_, page) in all.filter({ $0.key.hasPrefix(key(.page, "")) }) {
            guard let name = page["name"]?.string, let content = page["content"]?.string else { continue }
            if let stored = all[key(.publication, name)] {
                if stored.bool == false { withheld.append(name) }
                continue
            }
            var stored = JSON.bool(false)
            let owner = inspector.role(named: page["owner"]?.string ?? "")
            if let owner, owner.isAdministrator, owner.tenant == user.tenant {
                do throws(LeibrixError) {
                    stored = try record(content, Publication.Options(), .named, all, PageSources(inspector)).publication
                        .json
                } catch {
                    // Another worker, or a later start, may know the relation.
                    if error.code == .notReady || !isComplete {
                        withheld.append(name)
                        continue
                    }
                }
            }
            try store.commit([write(stored, of: name)])
            if stored.members == nil { withheld.append(name) }
        }
        return withheld.sorted()
    }

    private func record(
        _ content: String, _ options: Publication.Options, _ columns: Publication.Columns, _ all: [String: JSON],
        _ sources: PageSources
    ) throws(LeibrixError) -> PublishedPage {
        let page: PageDefinition = try PageDefinition(content)
        let models: PageModels = try models(of: page, all)
        let publication: Publication = try Publication(
            page, model: models.own, options: options, tenant: user.tenant, sources.inspector,
            described: sources.described, relatedModels: models.related, opening: columns)
        return PublishedPage(publication: publication, models: models)
    }

    private func models(of page: PageDefinition, _ all: [String: JSON]) throws(LeibrixError) -> PageModels {
        func model(_ relation: RelationName) throws(LeibrixError) -> ModelFile {
            try ModelFile(try JSON.parse(all[key(.model, relation.sql)]?["content"]?.string ?? "{}"))
        }
        var related: [RelationName: ModelFile] = [:]
        for join in page.relations.joins { related[join.relation] = try model(join.relation) }
        return PageModels(try model(page.relations.root), related: related)
    }

    private func requireAdministrator() throws(LeibrixError) {
        guard !user.isAdministrator else { return }
        throw LeibrixError(
            .permissionDenied, "only administrators may manage published pages", hint: "Ask one of your tenant.")
    }

    /// Throws unless the user is an administrator, and the page exists.
    private func content(of name: String, _ all: [String: JSON]) throws(LeibrixError) -> String {
        try requireAdministrator()
        guard let content = all[key(.page, name)]?["content"]?.string else {
            throw LeibrixError(
                .undefinedObject, "there is no saved page \"\(name)\"", hint: "Save it in Explore first.")
        }
        return content
    }

    private func write(_ publication: JSON, of name: String) -> ControlWrite {
        .put(.setting(name: key(.publication, name), value: publication.text()))
    }
}

extension SavedItems {
    /// For each of a tenant's published pages, what `Publication.columns` says of a relation.
    package static func publishedColumns(of relation: DatasetName, tenant: String, _ store: any ControlStore)
        throws(LeibrixError) -> [(page: String, columns: [String])]
    {
        let items = SavedItems(store: store, user: UserRecord(name: Visitor.userName(in: tenant), tenant: tenant))
        return items.publishedPages(try items.load()).map { name, page in
            (name, page.publication.columns(schema: relation.schema, name: relation.name))
        }
    }
}
