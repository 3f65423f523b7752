// A module whose commands reply OK and declare no keys. Arguments: NAME VERSION [COMMAND ACL_CATEGORIES]...
// A command without categories is a container; its subcommands follow as |NAME.
// It declares the parts of redismodule.h that it needs, because Debian does not package that header.

static int (*reply)(void *context, const char *text);

static int run(void *context, void **arguments, int count) { return reply(context, "OK"); }

int RedisModule_OnLoad(void *context, void **arguments, int count) {
    int (*get_api)(const char *name, void *function) = *(void **)context;
    const char *(*text)(void *string, unsigned long *length);
    int (*number)(void *string, long long *value);
    void (*set_attributes)(void *context, const char *name, int version, int api_version);
    int (*create)(void *context, const char *name, void *function, const char *flags, int first, int last, int step);
    int (*create_sub)(void *parent, const char *name, void *function, const char *flags, int first, int last, int step);
    void *(*find)(void *context, const char *name);
    int (*set_categories)(void *command, const char *categories) = 0;  // Redis 7.0 lacks it.
    get_api("RedisModule_ReplyWithSimpleString", &reply);
    get_api("RedisModule_StringPtrLen", &text);
    get_api("RedisModule_StringToLongLong", &number);
    get_api("RedisModule_SetModuleAttribs", &set_attributes);
    get_api("RedisModule_CreateCommand", &create);
    get_api("RedisModule_CreateSubcommand", &create_sub);
    get_api("RedisModule_GetCommand", &find);
    get_api("RedisModule_SetCommandACLCategories", &set_categories);

    long long version;
    if (count < 2 || number(arguments[1], &version)) return 1;
    set_attributes(context, text(arguments[0], 0), version, 1);
    void *command = 0;
    for (int at = 2; at + 1 < count; at += 2) {
        const char *name = text(arguments[at], 0), *categories = text(arguments[at + 1], 0);
        if (*name == '|') {
            if (create_sub(command, name + 1, run, "", 0, 0, 0)) return 1;
            continue;
        }
        if (create(context, name, *categories ? run : 0, "", 0, 0, 0)) return 1;
        command = find(context, name);
        if (*categories && set_categories && set_categories(command, categories)) return 1;
    }
    return 0;
}
