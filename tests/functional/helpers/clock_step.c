// Preloaded into a server, this sets its clock back by ten minutes while /charm/set-back exists.

int access(const char *path, int mode);
int clock_gettime(int clock, long time[2]);
int *__errno_location(void);

int gettimeofday(long time[2], void *zone) {
    int saved = *__errno_location();
    clock_gettime(0, time);
    time[0] -= access("/charm/set-back", 0) == 0 ? 600 : 0;
    time[1] /= 1000;
    *__errno_location() = saved;
    return 0;
}
