"""Runs an object store with the bucket `state` until standard input ends, and writes its address to FOLDER/endpoint.

usage: object_store.py - FOLDER
"""
import pathlib
import sys

import boto3
from peers import FOLDER, ObjectStore, running

with running:
    endpoint = f"http://127.0.0.1:{ObjectStore().port}"
    session = boto3.Session("test", "testtest", region_name="us-east-1")
    session.resource("s3", endpoint_url=endpoint).create_bucket(Bucket="state")
    written = pathlib.Path(FOLDER, "endpoint.new")
    written.write_text(endpoint)
    written.rename(written.with_suffix(""))
    sys.stdin.read()
