/* What a folder holds, for those who decide whether a node may start on it. store.c answers, and writes nothing. */
#pragma once

#include "store/store.h"

/* Whether the disk has a root, a log file or a checkpoint, sound or not. Takes the disk. */
bool store_exists(struct disk *disk);
/* Whether the store was wiped or damaged, and has no durable record since. Ask before its recovery. */
bool store_forgot(const struct store *s);
