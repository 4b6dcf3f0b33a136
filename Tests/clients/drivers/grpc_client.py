"""gRPC as any client speaks it: what there is comes by reflection alone. Arguments: port, a folder with orders.parquet or the like, and serve or master."""
import base64
import sys

import grpc
from check import check, done, equal
from google.protobuf import descriptor_pool, message_factory
from grpc_health.v1 import health_pb2, health_pb2_grpc
from grpc_reflection.v1alpha.proto_reflection_descriptor_database import ProtoReflectionDescriptorDatabase

port, lake, role = int(sys.argv[1]), sys.argv[2], sys.argv[3]
channel = grpc.insecure_channel(f"127.0.0.1:{port}")
database = ProtoReflectionDescriptorDatabase(channel)
pool = descriptor_pool.DescriptorPool(database)
MANAGEMENT, CONTROL = "leibrix.v1.ManagementService", "leibrix.v1.ControlPlaneService"


def message(name, **fields):
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("leibrix.v1." + name))(**fields)


def call(service, name, user=None, **fields):
    """The answer, or an iterator over them."""
    method = pool.FindServiceByName(service).FindMethodByName(name)
    request = message_factory.GetMessageClass(method.input_type)(**fields)
    answer = message_factory.GetMessageClass(method.output_type)
    make = channel.unary_stream if method.server_streaming else channel.unary_unary
    stub = make(f"/{service}/{name}", request_serializer=lambda m: m.SerializeToString(), response_deserializer=answer.FromString)
    metadata = [("authorization", "Basic " + base64.b64encode(user.encode()).decode())] if user else None
    return stub(request, metadata=metadata, timeout=300)


def manage(name, **fields):
    return call(MANAGEMENT, name, **fields)


def refused(function, status, code=None):
    try:
        result = function()
        if hasattr(result, "__next__"):
            next(result)
    except grpc.RpcError as error:
        equal(error.code(), status)
        if code:
            equal(dict(error.trailing_metadata())["leibrix-code"], code)
        return True
    raise AssertionError("it was taken")


def reflection():
    names = set(database.get_services())
    wanted = {MANAGEMENT, "grpc.health.v1.Health", "grpc.reflection.v1alpha.ServerReflection"} | ({CONTROL} if role == "master" else set())
    assert wanted <= names, names
    equal(CONTROL in names, role == "master")
    equal(pool.FindServiceByName(MANAGEMENT).FindMethodByName("WatchEpochs").server_streaming, True)
    return equal(pool.FindMessageTypeByName("leibrix.v1.EpochInfo").fields_by_name["state"].enum_type.full_name, "leibrix.v1.EpochState")


def health():
    stub = health_pb2_grpc.HealthStub(channel)
    for service in ("", MANAGEMENT):
        equal(stub.Check(health_pb2.HealthCheckRequest(service=service)).status, health_pb2.HealthCheckResponse.SERVING)
    watched = stub.Watch(health_pb2.HealthCheckRequest())
    equal(next(watched).status, health_pb2.HealthCheckResponse.SERVING)
    watched.cancel()
    return refused(lambda: stub.Check(health_pb2.HealthCheckRequest(service="no")), grpc.StatusCode.NOT_FOUND)


def quotas():
    quota = manage("UpsertTenantQuota", quota=message("TenantQuota", tenant_id="Acme", max_datasets=1, statement_timeout_ms=1500))
    equal((quota.max_datasets, quota.statement_timeout_ms, quota.HasField("max_epochs")), (1, 1500, False))
    quota = manage("UpsertTenantQuota", quota=message("TenantQuota", tenant_id="Acme", max_epochs=7), unbounded=["statement_timeout_ms"])
    equal((quota.max_datasets, quota.max_epochs, quota.HasField("statement_timeout_ms")), (1, 7, False))
    equal(sorted(tenant.tenant_id for tenant in manage("ListTenants").tenants), ["Acme", "default"])
    refused(lambda: manage("UpsertTenantQuota", quota=message("TenantQuota", tenant_id="Acme"), unbounded=["colour"]), grpc.StatusCode.INVALID_ARGUMENT, "LBX-1009")
    manage("DropTenant", tenant_id="Acme")
    return refused(lambda: manage("DropTenant", tenant_id="Acme"), grpc.StatusCode.NOT_FOUND)


def admission():
    manage("CreateCatalog", catalog_id="files", options={"type": "parquet", "uri": "file://" + lake})
    source = {"catalog": "files", "table": "orders", "partition": {"time_partition": {"column": "day", "start_inclusive": "2024-01-01"}}}
    wrong = {"dataset_id": "sales", "source": source, "epoch_granularity": {"value": 0, "unit": 4}}
    refused(lambda: manage("AdmitDataset", **wrong), grpc.StatusCode.INVALID_ARGUMENT)
    refused(lambda: manage("AdmitDataset", **{**wrong, "tenant_id": "other"}), grpc.StatusCode.PERMISSION_DENIED, "LBX-7002")
    refused(lambda: manage("AdmitDataset", dataset_id="sales"), grpc.StatusCode.INVALID_ARGUMENT)
    refused(lambda: manage("WatchEpochs", dataset_id="sales"), grpc.StatusCode.NOT_FOUND)
    answer = manage("AdmitDataset", **{**wrong, "epoch_granularity": {"value": 1, "unit": 4}, "options": {"fallback": "true"}})
    equal(answer.status, 1)
    watched, ready, wanted = manage("WatchEpochs", tenant_id="default", dataset_id="sales"), {}, None
    for epoch in watched:
        equal((epoch.tenant_id, epoch.dataset_id), ("default", "sales"))
        assert epoch.state != 5, epoch.reason
        if epoch.state == 3:
            ready[epoch.epoch_id] = epoch
            known = manage("ListDatasets", dataset_id="sales") if wanted is None else None
            wanted = known.datasets[0].epochs if known and known.datasets[0].state == "READY" else wanted
        if wanted and len(ready) == wanted:
            break
    assert all(epoch.rows > 0 and epoch.end_ms > epoch.start_ms for epoch in ready.values())
    refused(lambda: manage("AdmitDataset", **{**wrong, "epoch_granularity": {"value": 1, "unit": 4}}), grpc.StatusCode.ALREADY_EXISTS)
    (receipt,) = manage("RefreshDataset", dataset_id="sales").datasets
    rows = sum(epoch.rows for epoch in ready.values())
    equal((receipt.dataset, receipt.rows_before, receipt.rows_after, receipt.epochs_changed), ("sales", rows, rows, 0))
    refused(lambda: manage("RefreshDataset", dataset_ids=["sales", "other"]), grpc.StatusCode.NOT_FOUND)
    # Whoever watches hears of the end, too.
    manage("DropDataset", dataset_id="sales")
    gone = set()
    for epoch in watched:
        if epoch.state == 6:
            gone.add(epoch.epoch_id)
            if len(gone) == len(ready):
                break
    watched.cancel()
    manage("DropCatalog", catalog_id="files")
    return equal(len(manage("ListDatasets", dataset_id="sales").datasets), 0)


def callers():
    refused(lambda: call(MANAGEMENT, "ListTenants", user="nobody:x"), grpc.StatusCode.UNAUTHENTICATED)
    method = channel.unary_unary("/leibrix.v1.ManagementService/Nothing", request_serializer=bytes, response_deserializer=bytes)
    refused(lambda: method(b""), grpc.StatusCode.UNIMPLEMENTED)
    method = channel.unary_unary("/leibrix.v1.ManagementService/ListTenants", request_serializer=bytes, response_deserializer=bytes)
    return refused(lambda: method(b"\x0a\xff"), grpc.StatusCode.INVALID_ARGUMENT)


def workers():
    watched = call(CONTROL, "WatchCluster")
    cluster = next(watched)
    while not cluster.workers:
        cluster = next(watched)
    worker = cluster.workers[0].worker_id
    assert cluster.leader
    call(CONTROL, "DrainWorker", worker_id=worker)
    while not cluster.workers[0].is_draining:
        cluster = next(watched)
    call(CONTROL, "RestoreWorker", worker_id=worker)
    while cluster.workers[0].is_draining:
        cluster = next(watched)
    watched.cancel()
    return refused(lambda: call(CONTROL, "DrainWorker", worker_id="nobody"), grpc.StatusCode.NOT_FOUND)


check("services and messages by reflection", reflection)
check("health", health)
if role == "master":
    check("workers", workers)
check("tenants and their bounds", quotas)
check("a dataset is admitted and its epochs are watched", admission)
check("who is refused", callers)
done()
