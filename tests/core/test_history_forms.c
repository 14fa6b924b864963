/* The history formats of other tools: each text reads like the plain history beside it, or is refused with a reason. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <stdio.h>
#include <cmocka.h>

#include "record/history/history.h"

/* The operations, one a line, with all that a checker sees: [0,3] 1 write 7 = ok. */
static void summary_print(const struct history *h, struct buffer *out) {
    static const char *const outcomes[] = {"pending", "ok", "failed", "unknown"};
    buffer_clear(out);
    for (size_t i = 0; i < h->count; i++) {
        const struct history_operation *op = &h->operations[i];
        const struct bytes texts[] = {op->key, op->expected, op->value, op->result};
        buffer_printf(out, "[%d,%d] ", (int)op->invoke_order,
                      op->return_order == UINT64_MAX ? -1 : (int)op->return_order);
        history_print_client(h, op->process, out);
        buffer_printf(out, " %s", history_function_name(op->function));
        for (int k = 0; k < 4; k++) {
            bool form = op->flags >> (k == 0 ? 0 : k == 1 ? 2 : k == 2 ? 1 : 3) & 1;
            const char *quote = form || !texts[k].data ? "" : "\"";
            buffer_printf(out, " %s%.*s%s", quote, (int)texts[k].size, texts[k].data ? (const char *)texts[k].data : "",
                          quote);
            if (!texts[k].data) buffer_append(out, "--", 2);
        }
        const char *more = op->flags & HISTORY_BLIND ? " blind" : op->flags & HISTORY_AFTER ? " after" : "";
        buffer_printf(out, " %s %s%s\n", outcomes[op->outcome], status_name((qrt_status)op->status), more);
    }
}

/* The operations read from a text, or the error. */
static const char *read(const char *text, size_t size, struct buffer *out) {
    struct history h;
    struct error e = {0};
    history_init(&h);
    if (history_parse(&h, bytes_of(text, size), &e) == QRT_OK) {
        summary_print(&h, out);
    } else {
        buffer_clear(out);
        buffer_printf(out, "%s", e.text);
    }
    history_free(&h);
    return buffer_text(out);
}

struct form {
    const char *name, *text, *means;
};

static void forms_check(const struct form *forms, size_t count) {
    struct buffer out = {0};
    size_t wrong = 0;
    for (size_t i = 0; i < count; i++) {
        const char *got = read(forms[i].text, strlen(forms[i].text), &out);
        if (strncmp(got, forms[i].means, strlen(forms[i].means)) == 0 &&
            (strlen(got) == strlen(forms[i].means) || *got == 'l'))
            continue;
        print_error("%s:\n%s\nreads as\n%s\nnot\n%s\n", forms[i].name, forms[i].text, got, forms[i].means);
        wrong++;
    }
    buffer_free(&out);
    assert_int_equal(wrong, 0);
}
#define FORMS_CHECK(...) \
    forms_check((const struct form[]){__VA_ARGS__}, sizeof((const struct form[]){__VA_ARGS__}) / sizeof(struct form))

#define WRITE_READ "[0,1] 0 write -- -- 1 -- ok ok\n[2,3] 1 read -- -- -- 1 ok ok\n"

/* One history in every syntax: a write of 1, then a read of 1. */
static void test_forms_of_one_history(void **state) {
    (void)state;
    FORMS_CHECK(
        {"maps",
         "{:process 0 :type :invoke :f :write :value 1}{:process 0 :type :ok :f :write :value 1}"
         "{:process 1 :type :invoke :f :read :value nil}{:process 1 :type :ok :f :read :value 1}",
         WRITE_READ},
        {"records in a vector",
         "[#jepsen.history.Op{:index 0, :time 3, :type :invoke, :process 0, :f :write, :value 1}\n"
         "#jepsen.history.Op{:index 1, :time 5, :type :ok, :process 0, :f :write, :value 1}\n"
         "#jepsen.history.Op{:index 2, :time 8, :type :invoke, :process 1, :f :read, :value nil}\n"
         "#jepsen.history.Op{:index 3, :time 9, :type :ok, :process 1, :f :read, :value 1}]",
         WRITE_READ},
        {"tuples", "[0 :invoke :write 1]\n[0 :ok :write 1]\n[1 :invoke :read nil]\n[1 :ok :read 1]", WRITE_READ},
        {"tuples in a list", "([0 :invoke :write 1] [0 :ok :write 1] [1 :invoke :read nil] [1 :ok :read 1])",
         WRITE_READ},
        {"JSON array",
         "[{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":1},"
         "{\"process\": 0, \"type\": \"ok\", \"f\": \"write\", \"value\": 1},"
         "{\"process\" : 1, \"type\" : \"INVOKE\", \"f\" : \"Read\", \"value\" : null},"
         "{\"process\":1,\"type\":\":ok\",\"f\":\":read\",\"value\":1.0}]",
         WRITE_READ},
        {"JSON lines",
         "{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":1}\r\n"
         "{\"process\":0,\"type\":\"ok\"}\r\n{\"event\":\"phase\",\"type\":\"info\"}\r\n"
         "{\"process\":1,\"type\":\"invoke\",\"f\":\"read\"}\r\n{\"process\":1,\"type\":\"ok\",\"value\":1}\r\n",
         "[0,1] 0 write -- -- 1 -- ok ok\n[3,4] 1 read -- -- -- 1 ok ok\n"},
        {"JSON object",
         "{\"name\": \"a test\", \"history\": [[0,\"invoke\",\"write\",1],[0,\"ok\",\"write\",1],"
         "[1,\"invoke\",\"read\",null],[1,\"ok\",\"read\",1]], \"valid\": true}",
         WRITE_READ},
        {"history.txt", "0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\t1\n",
         WRITE_READ},
        {"lines of an old Macintosh",
         "0\t:invoke\t:write\t1\r0\t:ok\t:write\t1\r1\t:invoke\t:read\tnil\r1\t:ok\t:read\t1\r", WRITE_READ},
        {"with spaces for tabs",
         "0   :invoke :write  1\n0   :ok     :write  1\n1   :invoke :read   nil\n1   :ok :read   1", WRITE_READ},
        {"a console",
         "lein run test\nINFO [2021-02-08 11:17:57,728] jepsen test runner - jepsen.core Relative time begins now\n"
         "INFO [2021-02-08 11:17:57,842] jepsen worker 0 - jepsen.util 0\t:invoke\t:write\t1\n"
         "INFO [2021-02-08 11:17:57,843] jepsen worker 0 - jepsen.util 0  :ok :write  1\n"
         "WARN [2021-02-08 11:17:57,844] jepsen worker 3 - jepsen.core it said :ok to nobody\n"
         "INFO [2021-02-08 11:17:57,845] jepsen worker 1 - jepsen.util 1\t:invoke\t:read\tnil\n"
         "INFO [2021-02-08 11:17:57,846] jepsen worker 1 - jepsen.util 1\t:ok\t:read\t1\n"
         "Everything looks good!\n{:valid? true,\n :type :ok ,\n}\n",
         WRITE_READ},
        {"jepsen.log",
         "2021-02-26 11:42:48,806{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:invoke\t:write\t1\n"
         "2021-02-26 11:42:48,807{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:ok\t:write\t1\n"
         "java.lang.Exception: a trace\n\tat jepsen.core$run.invoke(core.clj:1)\n"
         "2021-02-26 11:42:48,808{GMT}\tINFO\t[jepsen worker 1] jepsen.util: 1\t:invoke\t:read\tnil\n"
         "2021-02-26 11:42:48,809{GMT}\tINFO\t[jepsen worker 1] jepsen.util: 1\t:ok\t:read\t1\n",
         WRITE_READ});
}

/* Failed operations, unknown outcomes, and entries that belong to no client. */
static void test_forms_of_outcomes(void **state) {
    (void)state;
    FORMS_CHECK({"a failed cas never happened, whatever the error says",
                 "{:process 1 :type :invoke :f :cas :value [1 3]}{:process 1 :type :fail :f :cas :value [1 3] :error "
                 ":cas-mismatch}",
                 "[0,1] 1 cas -- 1 3 -- failed failed\n"},
                {"nor in Jepsen's log",
                 "INFO [2021] jepsen worker 1 - jepsen.util 1\t:invoke\t:cas\t[1 3]\n"
                 "INFO [2021] jepsen worker 1 - jepsen.util 1\t:fail\t:cas\t[1 3]\t[:timeout \"no\" answer]\n",
                 "[0,1] 1 cas -- 1 3 -- failed failed\n"},
                {"but it is an observation in etcd's",
                 "INFO  jepsen.util - 1\t:invoke\t:cas\t[1 3]\nINFO  jepsen.util - 1\t:fail\t:cas\t[1 3]\n",
                 "[0,1] 1 cas -- 1 3 -- ok cas-mismatch\n"},
                {"without an error",
                 "INFO  jepsen.util - 1\t:invoke\t:cas\t[1 3]\nINFO  jepsen.util - 1\t:fail\t:cas\t[1 3]\t:refused\n",
                 "[0,1] 1 cas -- 1 3 -- failed denied\n"},
                {"and in our own files",
                 "{:process 1, :type :invoke, :f :cas, :time 3, :key \"k\", :value [\"1\" \"3\"]}\n"
                 "{:process 1, :type :fail, :f :cas, :time 4, :key \"k\", :value [\"1\" \"3\"], :error :cas-mismatch}",
                 "[0,1] 1 cas \"k\" \"1\" \"3\" -- ok cas-mismatch\n"},
                {"or with what was found",
                 "{:process 1 :type :invoke :f :cas :value [1 3]}"
                 "{:process 1 :type :fail :f :cas :value [1 3] :error :cas-mismatch :found 2}",
                 "[0,1] 1 cas -- 1 3 2 ok cas-mismatch\n"},
                {"a deletion says no more than that it took effect",
                 "{:process 1 :type :invoke :f :delete :key 7}{:process 1 :type :ok :f :delete :key 7}",
                 "[0,1] 1 delete 7 -- -- -- ok ok blind\n"},
                {"but for our own",
                 "{:process 1, :type :invoke, :f :delete, :time 3, :key \"k\", :value nil}"
                 "{:process 1, :type :ok, :f :delete, :time 3, :key \"k\", :value nil}",
                 "[0,1] 1 delete \"k\" -- -- -- ok ok\n"},
                {"a nemesis, and one more",
                 "{:process :nemesis :type :info :f :start}{:process \"nemesis\" :type \"invoke\" :f :kill}"
                 "{:process :chaos :type :info :f :kill}{:process 1 :type :invoke :f :write :value 2}",
                 "[3,-1] 1 write -- -- 2 -- pending ok\n"},
                {"a timeout with a Java object", "1\t:invoke\t:write\t2\n1\t:info\t:write\t#object[x 0x1 \"\n",
                 "[0,-1] 1 write -- -- 2 -- unknown unknown\n"},
                {"a value that the server chose",
                 "{:process 1 :type :invoke :f :write}{:process 1 :type :ok :f :write :value 9}",
                 "[0,1] 1 write -- -- 9 -- ok ok\n"},
                {"a cas that says no",
                 "{\"process\":1,\"type\":\"invoke\",\"f\":\"cas\",\"value\":[1,2]}\n"
                 "{\"process\":1,\"type\":\"ok\",\"f\":\"cas\",\"value\":false}",
                 "line 2, column 44: a cas that did not swap ends with fail"});
}

/* Any value can name a client, and two names are two clients. */
static void test_forms_of_names(void **state) {
    (void)state;
    FORMS_CHECK(
        {"names",
         "{:process :a :type :invoke :f :write :value 1}{:process \"a\" :type :invoke :f :write :value 2}"
         "{:process [1 2] :type :invoke :f :write :value 3}{:process -1 :type :invoke :f :write :value 4}"
         "{:process \"client 5\" :type :invoke :f :write :value 5}{:process (1, 2) :type :ok :f :write :value 3}",
         "[0,-1] :a write -- -- 1 -- pending ok\n[1,-1] a write -- -- 2 -- pending ok\n[2,5] [1 2] write -- -- 3 -- ok "
         "ok\n"
         "[3,-1] -1 write -- -- 4 -- pending ok\n[4,-1] \"client 5\" write -- -- 5 -- pending ok\n"},
        {"in a log", "jepsen.util: the writer\t:invoke\t:write\t1",
         "[0,-1] \"the writer\" write -- -- 1 -- pending ok\n"});
}

/* EDN says which values are equal, and so does JSON. */
static void test_forms_of_values(void **state) {
    (void)state;
    FORMS_CHECK(
        {"EDN",
         "[0 :invoke :write #{2 \"b\" 1}][0 :ok :write nil][0 :invoke :write {:b 1.50, :a (1 +2 3N)}][0 :ok :write nil]"
         "[0 :invoke :write #a/b  [1e3 0.10 -0.0 1M]][0 :ok :write nil][0 :invoke :write \\u00e9][0 :ok :write nil]"
         "[0 :invoke :write \"7\"][0 :ok :write nil][0 :invoke :write ##Inf]",
         "[0,1] 0 write -- -- #{\"b\" 1 2} -- ok ok\n[2,3] 0 write -- -- {:a [1 2 3], :b 1.5} -- ok ok\n"
         "[4,5] 0 write -- -- #a/b [1000.0 0.1 0.0 1.0M] -- ok ok\n[6,7] 0 write -- -- \\\xc3\xa9 -- ok ok\n"
         "[8,9] 0 write -- -- \"7\" -- ok ok\n[10,-1] 0 write -- -- ##Inf -- pending ok\n"},
        {"JSON", "[[0,\"invoke\",\"write\",{\"b\":[1.0,null],\"a\":true}],[1,\"invoke\",\"write\",\"\\u00e9\\/\"]]",
         "[0,-1] 0 write -- -- {\"a\" true, \"b\" [1 nil]} -- pending ok\n[1,-1] 1 write -- -- \"\xc3\xa9/\" -- "
         "pending ok\n"});
}

/* The reads show whether a history has several registers or one register that holds pairs. */
static void test_forms_of_keys(void **state) {
    (void)state;
    FORMS_CHECK(
        {"several",
         "[0 :invoke :write [7 1]][0 :ok :write [7 1]][0 :invoke :cas [7 [1 \"a\"]]][0 :ok :cas [7 [1 \"a\"]]]"
         "[0 :invoke :read [7 nil]][0 :ok :read [7 \"a\"]][0 :invoke :read [\"k\" nil]][0 :ok :read [\"k\" nil]]",
         "[0,1] 0 write 7 -- 1 -- ok ok\n[2,3] 0 cas 7 1 \"a\" -- ok ok\n[4,5] 0 read 7 -- -- \"a\" ok ok\n"
         "[6,7] 0 read \"k\" -- -- -- ok ok\n"},
        {"one with pairs",
         "[0 :invoke :write [7 1]][0 :ok :write [7 1]][0 :invoke :cas [[7 1] [7 2]]][0 :ok :cas [[7 1] [7 2]]]"
         "[0 :invoke :read nil][0 :ok :read [7 2]]",
         "[0,1] 0 write -- -- [7 1] -- ok ok\n[2,3] 0 cas -- [7 1] [7 2] -- ok ok\n[4,5] 0 read -- -- -- [7 2] ok "
         "ok\n"},
        {"a cas tells where nobody reads", "[0 :invoke :write [7 1]][0 :ok :write [7 1]][0 :invoke :cas [7 [1 2]]]",
         "[0,1] 0 write 7 -- 1 -- ok ok\n[2,-1] 0 cas 7 1 2 -- pending ok\n"},
        {"and this one too", "[0 :invoke :write [7 1]][0 :ok :write [7 1]][0 :invoke :cas [[7 1] [7 2]]]",
         "[0,1] 0 write -- -- [7 1] -- ok ok\n[2,-1] 0 cas -- [7 1] [7 2] -- pending ok\n"},
        {"a key of its own", "{\"process\":0,\"type\":\"invoke\",\"f\":\"cas\",\"key\":\"x\",\"value\":[1,2]}",
         "[0,-1] 0 cas \"x\" 1 2 -- pending ok\n"},
        {"both", "[0 :invoke :read [7 nil]]\n[1 :invoke :read nil]",
         "line 1: this read begins with [key nil], and the one on line 2"},
        {"a result that was filled in later", "[0 :invoke :read [7 1]]\n[0 :ok :read [7 1]]",
         "line 2: what does this read ask for?"},
        {"where it is clear", "[0 :invoke :read 1][0 :ok :read 1]", "[0,1] 0 read -- -- -- 1 ok ok\n"},
        {"several registers at once", "[0 :invoke :read {:x nil, :y nil}]\n[0 :ok :read {:x 1, :y 2}]",
         "line 2: what does this read ask for?"},
        {"a stranger", "[0 :invoke :read [7 nil]]\n[1 :invoke :write 3]", "line 2: this write has no [key value]"});
}

/* "0 :ok :write 1 20", a line each, as maps with times. */
static void timed_print(const char *lines, struct buffer *out) {
    char process[8], type[8], function[8], value[8], time[8];
    buffer_clear(out);
    for (int size; sscanf(lines, "%7s %7s %7s %7s %7s%n", process, type, function, value, time, &size) == 5;
         lines += size)
        buffer_printf(out, "{:process %s, :type %s, :f %s, :value %s, :time %s}\n", process, type, function, value,
                      time);
}

/* The order of lines is the order of events, unless times contradict it: one client's log after another's, or newest
 * first. */
static void test_forms_of_times(void **state) {
    (void)state;
    static const char sorted[] =
        "[0,1] 0 write -- -- 1 -- ok ok\n[2,3] 1 read -- -- -- 1 ok ok\n[4,5] 0 write -- -- 2 -- ok ok\n";
    static const char *const texts[][2] = {
        {"0 :invoke :write 1 10  0 :ok :write 1 20  0 :invoke :write 2 50  0 :ok :write 2 60  1 :invoke :read nil 30  "
         "1 :ok :read 1 40",
         sorted},
        {"0 :ok :write 2 0.6  0 :invoke :write 2 0.5  1 :ok :read 1 0.4  1 :invoke :read nil 0.3  0 :ok :write 1 0.2  "
         "0 :invoke :write 1 0.1",
         sorted},
        /* at equal times all operations overlap, except those of one client */
        {"0 :invoke :write 1 1  0 :ok :write 1 3  0 :invoke :write 2 3  0 :ok :write 2 5  1 :invoke :read nil 3  "
         "1 :ok :read 1 4",
         "[0,3] 0 write -- -- 1 -- ok ok\n[1,5] 0 write -- -- 2 -- ok ok after\n[2,4] 1 read -- -- -- 1 ok ok\n"},
        /* seconds, of which some are whole */
        {"0 :invoke :write 1 0.5  0 :ok :write 1 1  1 :invoke :read nil 1.5  1 :ok :read 1 2  0 :invoke :write 2 2.5  "
         "0 :ok :write 2 3",
         sorted},
        {"0 :invoke :write 1 10  0 :ok :write 1 5  1 :invoke :read nil nil",
         "line 3, column 1: this event has no :time"},
    };
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct buffer text = {0}, out = {0};
        timed_print(texts[i][0], &text);
        const char *got = read(buffer_text(&text), text.size, &out);
        if (strncmp(got, texts[i][1], strlen(texts[i][1])) != 0) fail_msg("%s\nreads as\n%s", buffer_text(&text), got);
        buffer_free(&text);
        buffer_free(&out);
    }
}

/* Tables from spreadsheets, pandas and databases, with their own separators, decimal points, quotes, titles, and empty
 * rows and columns. */
static void test_forms_of_tables(void **state) {
    (void)state;
    FORMS_CHECK(
        {"commas", "process,type,f,value\n0,invoke,write,1\n0,ok,write,1\n1,invoke,read,\n1,ok,read,1", WRITE_READ},
        {"of a German Excel",
         "Run of Monday;;;;\r\n;;;;\r\n;Process;Type;F;Value;Time\r\n;0;Invoke;write;1;0,5\r\n;0;ok;write;1;1\r\n"
         ";;;;\r\n;1;invoke;read;;1,5\r\n;1;ok;read;1;2\r\n",
         WRITE_READ},
        {"of Excel on a Mac", "process,type,f,value\r0,invoke,write,1\r0,ok,write,1\r1,invoke,read,\r1,ok,read,1\r",
         WRITE_READ},
        {"tabs, and an index",
         "\tprocess\ttype\tf\tvalue\tnote\n0\t0.0\tinvoke\twrite\t1.0\t\n1\t0.0\tok\twrite\t1.0\t\n"
         "2\t1.0\tinvoke\tread\tNone\t\n3\t1.0\tok\tread\t1.0\tgood\n",
         WRITE_READ},
        {"quotes",
         "\"process\",\"type\",\"f\",\"value\"\n\"a\",\"invoke\",\"cas\",\"[1, 2]\"\n\"a\",\"fail\",\"cas\",\"[1, "
         "2]\"\n"
         "\"b\",\"invoke\",\"write\",\"say \"\"x, y\"\"\"\n",
         "[0,1] a cas -- 1 2 -- failed failed\n[2,-1] b write -- -- \"say \"x, y\"\" -- pending ok\n"},
        {"a heading alone", "process,type,f,value\n", "line 2, column 1: there is no operation"},
        {"a wrong row", "process,type,f,value\n\n0,invoke,jump,1\n", "line 3, column "});
}

/* Cells are text, unless all that are compared with each other are numbers as programs print them. */
static void test_forms_of_cells(void **state) {
    (void)state;
    FORMS_CHECK(
        {"versions", "process,type,f,value\n0,invoke,write,1.10\n0,ok,write,1.10\n1,invoke,read,\n1,ok,read,1.1",
         "[0,1] 0 write -- -- \"1.10\" -- ok ok\n[2,3] 1 read -- -- -- \"1.1\" ok ok\n"},
        {"a number among texts", "process,type,f,value\n0,invoke,write,7\n0,ok,write,7\n1,invoke,cas,\"[7, a]\"\n",
         "[0,1] 0 write -- -- \"7\" -- ok ok\n[2,-1] 1 cas -- \"7\" \"a\" -- pending ok\n"},
        {"numbers of two columns",
         "process,type,f,value,result\n0,invoke,write,1,\n0,ok,write,1,\n1,invoke,read,,\n1,ok,read,,1.0", WRITE_READ},
        {"a separator without quotes", "process,type,f,value\n0,invoke,write,a,b\n",
         "line 2, column 1: this row has more"},
        {"a number that a spreadsheet rounded", "process,type,f,value\n0,invoke,write,1.23457E+17\n",
         "line 2, column 1: a spreadsheet has rounded"});
}

/* Columns with other names, and unknown columns that could change a verdict. */
static void test_forms_of_columns(void **state) {
    (void)state;
    FORMS_CHECK(
        {"other names", "client_id,event,op,val\n0,call,write,1\n0,return,write,1\n1,call,read,\n1,return,read,1",
         WRITE_READ},
        {"a result", "process,type,f,value,result\n0,invoke,write,1,\n0,ok,write,1,ok\n1,invoke,read,,\n1,ok,read,,1",
         WRITE_READ},
        {"the old value apart", "process,type,f,old,new\n0,invoke,cas,1,2\n0,ok,cas,1,2",
         "[0,1] 0 cas -- 1 2 -- ok ok\n"},
        {"one without meaning",
         "process,type,f,value,node\n0,invoke,write,1,a\n0,ok,write,1,b\n1,invoke,read,,a\n1,ok,read,1,a", WRITE_READ},
        {"a write without a value", "process,type,f,wert\n0,invoke,write,1\n0,ok,write,1",
         "line 3: this write has no value, and these columns are not known: wert"},
        {"reads without an answer",
         "process,type,f,value,seen\n0,invoke,write,1,\n0,ok,write,1,\n1,invoke,read,,\n1,ok,read,,1",
         "line 5: no read says what it returned, and these columns are not known: seen"},
        {"what may be a key",
         "process,type,f,shelf,value\n0,invoke,write,a,1\n0,ok,write,a,1\n0,invoke,write,b,2\n0,ok,write,b,2\n"
         "0,invoke,read,a,\n0,ok,read,a,1",
         "line 2: the column shelf is not known, and could say which register"},
        {"two answers", "process,type,f,value,result\n0,invoke,read,,\n0,ok,read,1,2",
         "line 3, column 13: what did this read return?"});
}

/* Operations with both of their ends on a line: porcupine's, and those of most test programs. */
static void test_forms_of_whole_operations(void **state) {
    (void)state;
    FORMS_CHECK(
        {"a table", "client,op,value,start,end,result\n1,read,1,0.3,0.4,ok\n0,write,1,0.1,0.2,ok\n", WRITE_READ},
        {"answers apart", "client,op,value,start,end,result\n0,write,1,1,2,\n1,read,,3,4,1\n", WRITE_READ},
        {"JSON lines with times of a clock",
         "{\"client\": 0, \"op\": \"write\", \"value\": 1, \"start\": \"2026-05-03T12:00:00.1Z\", \"end\": "
         "\"2026-05-03 12:00:00.2\"}\n"
         "{\"client\": 1, \"op\": \"read\", \"value\": 1, \"start\": \"2026-05-03T14:00:01+02:00\", \"end\": "
         "\"2026-05-03T12:00:02Z\"}\n",
         WRITE_READ},
        {"porcupine",
         "[{\"ClientId\":0,\"Input\":{\"op\":\"write\",\"value\":1},\"Call\":1,\"Output\":{},\"Return\":2},"
         "{\"ClientId\":1,\"Input\":{\"op\":\"read\"},\"Call\":3,\"Output\":{\"value\":1},\"Return\":4}]",
         WRITE_READ},
        {"a client's own follow each other", "client,op,value,start,end\n0,write,2,2,3\n0,write,1,1,2\n",
         "[0,2] 0 write -- -- 1 -- ok ok\n[1,3] 0 write -- -- 2 -- ok ok after\n"},
        {"some that nobody knows the end of",
         "client,op,value,start,end,status\n0,write,1,1,2,timeout\n1,write,2,3,,\n2,write,3,4,5,failed\n",
         "[0,-1] 0 write -- -- 1 -- unknown unknown\n[2,-1] 1 write -- -- 2 -- pending ok\n[3,4] 2 write -- -- 3 -- "
         "failed failed\n"},
        {"an end before its start", "client,op,value,start,end\n0,write,2,4,3\n",
         "line 2, column 13: this operation ends before"},
        {"no end at all", "{\"op\": \"write\", \"value\": 1, \"start\": 1, \"took\": 2}",
         "line 1, column 1: these operations have a start, but"});
}

/* Log lines between events are skipped, unless they may be part of an event. */
static void test_forms_among_lines(void **state) {
    (void)state;
    FORMS_CHECK(
        {"JSON lines",
         "2026-05-03 start\n{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":1}\n[warn] it (still) runs\n"
         "{\"process\":0,\"type\":\"ok\"}\n{\"process\":1,\"type\":\"invoke\",\"f\":\"read\"}\n"
         "{\"process\":1,\"type\":\"ok\",\"value\":1}\ndone\n",
         WRITE_READ},
        {"half an event",
         "{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":1}\nstarted\n\"type\":\"ok\",\"value\":1}\n",
         "line 3, column 1: an event is an object"},
        {"Jepsen's logger since 0.3.12",
         "2026-07-14 09:00:02,000{GMT}\tINFO\t[jepsen worker 0] jepsen.print: 0\t:invoke\t:write\t1\n",
         "[0,-1] 0 write -- -- 1 -- pending ok\n"},
        {"Python's own", "{'process': 0, 'type': 'invoke'}", "line 1, column 1: this is how Python prints a dict"});
}

/* Indices give the order; timestamps that were taken a little early do not change it. */
static void test_forms_of_indices(void **state) {
    (void)state;
    FORMS_CHECK({"sorted by what they do",
                 "{:index 3 :process 1 :type :ok :f :read :value 1}{:index 2 :process 1 :type :invoke :f :read}"
                 "{:index 0 :process 0 :type :invoke :f :write :value 1}{:index 1 :process 0 :type :ok :f :write}",
                 WRITE_READ},
                {"times that fall back",
                 "{:index 0 :time 9 :process 0 :type :invoke :f :write :value 1}"
                 "{:index 1 :time 20 :process 0 :type :ok :f :write}"
                 "{:index 2 :time 19 :process 1 :type :invoke :f :read}"
                 "{:index 3 :time 25 :process 1 :type :ok :f :read :value 1}",
                 WRITE_READ},
                {"numbers put to logs of two clients",
                 "{:index 0 :time 30 :process 1 :type :invoke :f :read}{:index 1 :time 35 :process 1 :type :ok :f "
                 ":read :value 1}"
                 "{:index 2 :time 10 :process 0 :type :invoke :f :write :value 1}{:index 3 :time 20 :process 0 :type "
                 ":ok :f :write}",
                 WRITE_READ},
                {"each client's own",
                 "{:index 0 :process 0 :type :invoke :f :write :value 1}\n{:index 1 :process 0 :type :ok :f :write}\n"
                 "{:index 0 :process 1 :type :invoke :f :read}\n{:index 1 :process 1 :type :ok :f :read :value 1}",
                 "line 1, column 1: the events' indices are not in order"});
}

static void test_forms_that_are_packed(void **state) {
    (void)state;
    FORMS_CHECK({"gzip", "\x1f\x8b\x08",
                 "the history is packed with gzip: unpack it first, as in gunzip -c FILE | quorate check -"});
}

/* As editors on Windows save text. */
static void test_forms_of_encodings(void **state) {
    (void)state;
    static const char text[] = "0\t:invoke\t:write\t\"\xc3\xa9\xf0\x9f\x98\x80\"\r\n0\t:ok\t:write\tnil\r\n";
    static const uint16_t after[] = {0xe9, 0xd83d, 0xde00};
    struct buffer plain = {0}, out = {0};
    read(text, sizeof text - 1, &plain);
    for (int kind = 0; kind < 5; kind++) { /* UTF-8 with a mark; UTF-16, either order, with and without one */
        struct buffer file = {0};
        const bool big = kind % 2;
        if (kind == 0) buffer_append(&file, "\xef\xbb\xbf", 3);
        if (kind == 0) buffer_append(&file, text, sizeof text - 1);
        if (kind == 1 || kind == 2) buffer_append(&file, big ? "\xfe\xff" : "\xff\xfe", 2);
        for (size_t i = 0, odd = 0; kind && i < sizeof text - 1; i++) {
            uint16_t unit = (uint8_t)text[i] < 0x80 ? (uint8_t)text[i] : after[odd++];
            if (unit == 0xe9) i += 1;
            if (unit == 0xd83d) i += 1;
            if (unit == 0xde00) i += 1;
            const uint8_t bytes[] = {(uint8_t)(big ? unit >> 8 : unit), (uint8_t)(big ? unit : unit >> 8)};
            buffer_append(&file, bytes, 2);
        }
        assert_string_equal(read((char *)file.data, file.size, &out), buffer_text(&plain));
        buffer_free(&file);
    }
    assert_non_null(strstr(read("\xff\xfe{\0\xd8", 5, &out), "begins like UTF-16"));
    buffer_free(&plain);
    buffer_free(&out);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_forms_of_one_history),
        cmocka_unit_test(test_forms_of_outcomes),
        cmocka_unit_test(test_forms_of_names),
        cmocka_unit_test(test_forms_of_values),
        cmocka_unit_test(test_forms_of_keys),
        cmocka_unit_test(test_forms_of_times),
        cmocka_unit_test(test_forms_of_indices),
        cmocka_unit_test(test_forms_of_encodings),
        cmocka_unit_test(test_forms_of_cells),
        cmocka_unit_test(test_forms_of_columns),
        cmocka_unit_test(test_forms_of_whole_operations),
        cmocka_unit_test(test_forms_among_lines),
        cmocka_unit_test(test_forms_of_tables),
        cmocka_unit_test(test_forms_that_are_packed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
