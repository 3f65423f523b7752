// A module that writes auxiliary data into every RDB file, even without keys. It declares the parts of
// redismodule.h that it needs, because Debian does not package that header.

#define AFTER_THE_KEYS 2

// RedisModuleTypeMethods, version 2.
struct methods {
    unsigned long long version;
    void *rdb_load, *rdb_save, *aof_rewrite, *mem_usage, *digest, *free;
    int (*aux_load)(void *io, int encoding, int when);
    void (*aux_save)(void *io, int when);
    int aux_save_triggers;
};

static void (*save_unsigned)(void *io, unsigned long long value);
static unsigned long long (*load_unsigned)(void *io);

static int aux_load(void *io, int encoding, int when) { return load_unsigned(io) != 42; }
static void aux_save(void *io, int when) { save_unsigned(io, 42); }

int RedisModule_OnLoad(void *context, void **arguments, int count) {
    int (*get_api)(const char *name, void *function) = *(void **)context;
    void (*set_attributes)(void *context, const char *name, int version, int api_version);
    void *(*create_type)(void *context, const char *name, int encoding, struct methods *methods);
    get_api("RedisModule_SetModuleAttribs", &set_attributes);
    get_api("RedisModule_CreateDataType", &create_type);
    get_api("RedisModule_SaveUnsigned", &save_unsigned);
    get_api("RedisModule_LoadUnsigned", &load_unsigned);

    struct methods methods = {.version = 2, .aux_load = aux_load, .aux_save = aux_save, .aux_save_triggers = AFTER_THE_KEYS};
    set_attributes(context, "auxiliary", 1, 1);
    return create_type(context, "auxiliary", 0, &methods) == 0;
}
