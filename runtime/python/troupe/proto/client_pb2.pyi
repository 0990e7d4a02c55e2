# flake8: noqa
# mypy: ignore-errors
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class AskAll(_message.Message):
    __slots__ = ["payload", "type"]
    PAYLOAD_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    payload: bytes
    type: str
    def __init__(self, type: _Optional[str] = ..., payload: _Optional[bytes] = ...) -> None: ...

class Batch(_message.Message):
    __slots__ = ["calls", "modulus", "oldest_call_ms", "partition", "takes_deferred"]
    CALLS_FIELD_NUMBER: _ClassVar[int]
    MODULUS_FIELD_NUMBER: _ClassVar[int]
    OLDEST_CALL_MS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TAKES_DEFERRED_FIELD_NUMBER: _ClassVar[int]
    calls: _containers.RepeatedCompositeFieldContainer[Call]
    modulus: int
    oldest_call_ms: int
    partition: int
    takes_deferred: bool
    def __init__(self, partition: _Optional[int] = ..., modulus: _Optional[int] = ..., oldest_call_ms: _Optional[int] = ..., calls: _Optional[_Iterable[_Union[Call, _Mapping]]] = ..., takes_deferred: bool = ...) -> None: ...

class Call(_message.Message):
    __slots__ = ["idempotency_key", "key", "left_ms", "number", "payload", "timeout_ms", "traceparent", "tracestate", "type"]
    IDEMPOTENCY_KEY_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LEFT_MS_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    PAYLOAD_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    TRACEPARENT_FIELD_NUMBER: _ClassVar[int]
    TRACESTATE_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    idempotency_key: bytes
    key: bytes
    left_ms: int
    number: int
    payload: bytes
    timeout_ms: int
    traceparent: bytes
    tracestate: bytes
    type: str
    def __init__(self, number: _Optional[int] = ..., key: _Optional[bytes] = ..., type: _Optional[str] = ..., payload: _Optional[bytes] = ..., idempotency_key: _Optional[bytes] = ..., traceparent: _Optional[bytes] = ..., tracestate: _Optional[bytes] = ..., timeout_ms: _Optional[int] = ..., left_ms: _Optional[int] = ...) -> None: ...

class ClientFrame(_message.Message):
    __slots__ = ["cancel", "client_id", "closing", "requests", "resume"]
    CANCEL_FIELD_NUMBER: _ClassVar[int]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CLOSING_FIELD_NUMBER: _ClassVar[int]
    REQUESTS_FIELD_NUMBER: _ClassVar[int]
    RESUME_FIELD_NUMBER: _ClassVar[int]
    cancel: _containers.RepeatedScalarFieldContainer[int]
    client_id: bytes
    closing: bool
    requests: _containers.RepeatedCompositeFieldContainer[Request]
    resume: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, client_id: _Optional[bytes] = ..., requests: _Optional[_Iterable[_Union[Request, _Mapping]]] = ..., resume: _Optional[_Iterable[int]] = ..., cancel: _Optional[_Iterable[int]] = ..., closing: bool = ...) -> None: ...

class Describe(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class Erase(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class Error(_message.Message):
    __slots__ = ["code", "text"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    code: str
    text: str
    def __init__(self, code: _Optional[str] = ..., text: _Optional[str] = ...) -> None: ...

class Find(_message.Message):
    __slots__ = ["at_least", "below", "cursor", "descending", "equal", "index", "limit", "prefix"]
    AT_LEAST_FIELD_NUMBER: _ClassVar[int]
    BELOW_FIELD_NUMBER: _ClassVar[int]
    CURSOR_FIELD_NUMBER: _ClassVar[int]
    DESCENDING_FIELD_NUMBER: _ClassVar[int]
    EQUAL_FIELD_NUMBER: _ClassVar[int]
    INDEX_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    at_least: bytes
    below: bytes
    cursor: bytes
    descending: bool
    equal: _containers.RepeatedScalarFieldContainer[bytes]
    index: str
    limit: int
    prefix: bytes
    def __init__(self, index: _Optional[str] = ..., equal: _Optional[_Iterable[bytes]] = ..., at_least: _Optional[bytes] = ..., below: _Optional[bytes] = ..., prefix: _Optional[bytes] = ..., descending: bool = ..., limit: _Optional[int] = ..., cursor: _Optional[bytes] = ...) -> None: ...

class GetSchema(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class Goodbye(_message.Message):
    __slots__ = ["error", "last_request"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    LAST_REQUEST_FIELD_NUMBER: _ClassVar[int]
    error: Error
    last_request: int
    def __init__(self, last_request: _Optional[int] = ..., error: _Optional[_Union[Error, _Mapping]] = ...) -> None: ...

class Invoke(_message.Message):
    __slots__ = ["call", "made_at_ms", "timeout_ms"]
    CALL_FIELD_NUMBER: _ClassVar[int]
    MADE_AT_MS_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    call: Call
    made_at_ms: int
    timeout_ms: int
    def __init__(self, call: _Optional[_Union[Call, _Mapping]] = ..., timeout_ms: _Optional[int] = ..., made_at_ms: _Optional[int] = ...) -> None: ...

class Item(_message.Message):
    __slots__ = ["kind", "payload", "type"]
    class Kind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    GAP: Item.Kind
    KIND_FIELD_NUMBER: _ClassVar[int]
    PAYLOAD_FIELD_NUMBER: _ClassVar[int]
    PUBLICATION: Item.Kind
    TYPE_FIELD_NUMBER: _ClassVar[int]
    WELCOME: Item.Kind
    kind: Item.Kind
    payload: bytes
    type: str
    def __init__(self, kind: _Optional[_Union[Item.Kind, str]] = ..., type: _Optional[str] = ..., payload: _Optional[bytes] = ...) -> None: ...

class Items(_message.Message):
    __slots__ = ["items"]
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[Item]
    def __init__(self, items: _Optional[_Iterable[_Union[Item, _Mapping]]] = ...) -> None: ...

class NodeFrame(_message.Message):
    __slots__ = ["goodbye", "map_version", "responses", "stale", "time_ms", "welcome"]
    GOODBYE_FIELD_NUMBER: _ClassVar[int]
    MAP_VERSION_FIELD_NUMBER: _ClassVar[int]
    RESPONSES_FIELD_NUMBER: _ClassVar[int]
    STALE_FIELD_NUMBER: _ClassVar[int]
    TIME_MS_FIELD_NUMBER: _ClassVar[int]
    WELCOME_FIELD_NUMBER: _ClassVar[int]
    goodbye: Goodbye
    map_version: int
    responses: _containers.RepeatedCompositeFieldContainer[Response]
    stale: StaleWatches
    time_ms: int
    welcome: Welcome
    def __init__(self, time_ms: _Optional[int] = ..., map_version: _Optional[int] = ..., welcome: _Optional[_Union[Welcome, _Mapping]] = ..., responses: _Optional[_Iterable[_Union[Response, _Mapping]]] = ..., goodbye: _Optional[_Union[Goodbye, _Mapping]] = ..., stale: _Optional[_Union[StaleWatches, _Mapping]] = ...) -> None: ...

class Page(_message.Message):
    __slots__ = ["keys", "next", "states"]
    KEYS_FIELD_NUMBER: _ClassVar[int]
    NEXT_FIELD_NUMBER: _ClassVar[int]
    STATES_FIELD_NUMBER: _ClassVar[int]
    keys: _containers.RepeatedScalarFieldContainer[bytes]
    next: bytes
    states: _containers.RepeatedScalarFieldContainer[bytes]
    def __init__(self, keys: _Optional[_Iterable[bytes]] = ..., states: _Optional[_Iterable[bytes]] = ..., next: _Optional[bytes] = ...) -> None: ...

class Region(_message.Message):
    __slots__ = ["base", "count", "hosts", "map_version", "owners", "procedures"]
    class Host(_message.Message):
        __slots__ = ["address", "id"]
        ADDRESS_FIELD_NUMBER: _ClassVar[int]
        ID_FIELD_NUMBER: _ClassVar[int]
        address: str
        id: int
        def __init__(self, id: _Optional[int] = ..., address: _Optional[str] = ...) -> None: ...
    BASE_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    HOSTS_FIELD_NUMBER: _ClassVar[int]
    MAP_VERSION_FIELD_NUMBER: _ClassVar[int]
    OWNERS_FIELD_NUMBER: _ClassVar[int]
    PROCEDURES_FIELD_NUMBER: _ClassVar[int]
    base: int
    count: int
    hosts: _containers.RepeatedCompositeFieldContainer[Region.Host]
    map_version: int
    owners: _containers.RepeatedScalarFieldContainer[int]
    procedures: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, map_version: _Optional[int] = ..., base: _Optional[int] = ..., count: _Optional[int] = ..., owners: _Optional[_Iterable[int]] = ..., hosts: _Optional[_Iterable[_Union[Region.Host, _Mapping]]] = ..., procedures: _Optional[_Iterable[str]] = ...) -> None: ...

class Request(_message.Message):
    __slots__ = ["batch", "describe", "id", "invoke", "region", "subscribe", "watch"]
    BATCH_FIELD_NUMBER: _ClassVar[int]
    DESCRIBE_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    INVOKE_FIELD_NUMBER: _ClassVar[int]
    REGION_FIELD_NUMBER: _ClassVar[int]
    SUBSCRIBE_FIELD_NUMBER: _ClassVar[int]
    WATCH_FIELD_NUMBER: _ClassVar[int]
    batch: Batch
    describe: Describe
    id: int
    invoke: Invoke
    region: str
    subscribe: Subscribe
    watch: Watch
    def __init__(self, id: _Optional[int] = ..., region: _Optional[str] = ..., describe: _Optional[_Union[Describe, _Mapping]] = ..., batch: _Optional[_Union[Batch, _Mapping]] = ..., invoke: _Optional[_Union[Invoke, _Mapping]] = ..., watch: _Optional[_Union[Watch, _Mapping]] = ..., subscribe: _Optional[_Union[Subscribe, _Mapping]] = ...) -> None: ...

class Response(_message.Message):
    __slots__ = ["error", "id", "items", "region", "result", "results", "state"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    REGION_FIELD_NUMBER: _ClassVar[int]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    RESULT_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    error: Error
    id: int
    items: Items
    region: Region
    result: Result
    results: Results
    state: State
    def __init__(self, id: _Optional[int] = ..., error: _Optional[_Union[Error, _Mapping]] = ..., region: _Optional[_Union[Region, _Mapping]] = ..., results: _Optional[_Union[Results, _Mapping]] = ..., result: _Optional[_Union[Result, _Mapping]] = ..., state: _Optional[_Union[State, _Mapping]] = ..., items: _Optional[_Union[Items, _Mapping]] = ...) -> None: ...

class Result(_message.Message):
    __slots__ = ["error", "not_run", "payload", "type"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    NOT_RUN_FIELD_NUMBER: _ClassVar[int]
    PAYLOAD_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    error: Error
    not_run: bool
    payload: bytes
    type: str
    def __init__(self, error: _Optional[_Union[Error, _Mapping]] = ..., not_run: bool = ..., type: _Optional[str] = ..., payload: _Optional[bytes] = ...) -> None: ...

class Results(_message.Message):
    __slots__ = ["results"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[Result]
    def __init__(self, results: _Optional[_Iterable[_Union[Result, _Mapping]]] = ...) -> None: ...

class Scan(_message.Message):
    __slots__ = ["cursor", "keys_only", "prefix"]
    CURSOR_FIELD_NUMBER: _ClassVar[int]
    KEYS_ONLY_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    cursor: bytes
    keys_only: bool
    prefix: bytes
    def __init__(self, prefix: _Optional[bytes] = ..., cursor: _Optional[bytes] = ..., keys_only: bool = ...) -> None: ...

class Schema(_message.Message):
    __slots__ = ["declared", "files", "indexes", "methods", "objects", "publishes", "singleton", "state_type", "subscriptions"]
    class Index(_message.Message):
        __slots__ = ["fields", "name"]
        FIELDS_FIELD_NUMBER: _ClassVar[int]
        NAME_FIELD_NUMBER: _ClassVar[int]
        fields: _containers.RepeatedScalarFieldContainer[str]
        name: str
        def __init__(self, name: _Optional[str] = ..., fields: _Optional[_Iterable[str]] = ...) -> None: ...
    class Method(_message.Message):
        __slots__ = ["procedure", "read_only", "reply_type", "type"]
        PROCEDURE_FIELD_NUMBER: _ClassVar[int]
        READ_ONLY_FIELD_NUMBER: _ClassVar[int]
        REPLY_TYPE_FIELD_NUMBER: _ClassVar[int]
        TYPE_FIELD_NUMBER: _ClassVar[int]
        procedure: bool
        read_only: bool
        reply_type: str
        type: str
        def __init__(self, type: _Optional[str] = ..., reply_type: _Optional[str] = ..., read_only: bool = ..., procedure: bool = ...) -> None: ...
    DECLARED_FIELD_NUMBER: _ClassVar[int]
    FILES_FIELD_NUMBER: _ClassVar[int]
    INDEXES_FIELD_NUMBER: _ClassVar[int]
    METHODS_FIELD_NUMBER: _ClassVar[int]
    OBJECTS_FIELD_NUMBER: _ClassVar[int]
    PUBLISHES_FIELD_NUMBER: _ClassVar[int]
    SINGLETON_FIELD_NUMBER: _ClassVar[int]
    STATE_TYPE_FIELD_NUMBER: _ClassVar[int]
    SUBSCRIPTIONS_FIELD_NUMBER: _ClassVar[int]
    declared: bool
    files: _containers.RepeatedScalarFieldContainer[bytes]
    indexes: _containers.RepeatedCompositeFieldContainer[Schema.Index]
    methods: _containers.RepeatedCompositeFieldContainer[Schema.Method]
    objects: bool
    publishes: _containers.RepeatedScalarFieldContainer[str]
    singleton: bool
    state_type: str
    subscriptions: _containers.RepeatedCompositeFieldContainer[Schema.Method]
    def __init__(self, state_type: _Optional[str] = ..., methods: _Optional[_Iterable[_Union[Schema.Method, _Mapping]]] = ..., files: _Optional[_Iterable[bytes]] = ..., indexes: _Optional[_Iterable[_Union[Schema.Index, _Mapping]]] = ..., declared: bool = ..., singleton: bool = ..., subscriptions: _Optional[_Iterable[_Union[Schema.Method, _Mapping]]] = ..., publishes: _Optional[_Iterable[str]] = ..., objects: bool = ...) -> None: ...

class StaleWatches(_message.Message):
    __slots__ = ["requests"]
    REQUESTS_FIELD_NUMBER: _ClassVar[int]
    requests: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, requests: _Optional[_Iterable[int]] = ...) -> None: ...

class State(_message.Message):
    __slots__ = ["payload", "stored", "type"]
    PAYLOAD_FIELD_NUMBER: _ClassVar[int]
    STORED_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    payload: bytes
    stored: bool
    type: str
    def __init__(self, stored: bool = ..., type: _Optional[str] = ..., payload: _Optional[bytes] = ...) -> None: ...

class Subscribe(_message.Message):
    __slots__ = ["key", "payload", "type"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    PAYLOAD_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    key: bytes
    payload: bytes
    type: str
    def __init__(self, key: _Optional[bytes] = ..., type: _Optional[str] = ..., payload: _Optional[bytes] = ...) -> None: ...

class Watch(_message.Message):
    __slots__ = ["key"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    key: bytes
    def __init__(self, key: _Optional[bytes] = ...) -> None: ...

class Welcome(_message.Message):
    __slots__ = ["caller", "cluster_id", "node_id", "patience_ms"]
    CALLER_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    PATIENCE_MS_FIELD_NUMBER: _ClassVar[int]
    caller: bytes
    cluster_id: str
    node_id: int
    patience_ms: int
    def __init__(self, cluster_id: _Optional[str] = ..., node_id: _Optional[int] = ..., caller: _Optional[bytes] = ..., patience_ms: _Optional[int] = ...) -> None: ...
