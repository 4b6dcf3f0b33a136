internal import DatasetEngine
internal import ServerResources

/// `LoaderMain` for the executable, whose loaders return the memory of a load to the system when it is over.
package enum LoaderProcess {
    package static func run() -> Int32 { LoaderMain.run(trim: FreeMemory.trimAllocators) }
}
