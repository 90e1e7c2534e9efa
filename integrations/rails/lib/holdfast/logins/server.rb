# frozen_string_literal: true

module Holdfast
  module Logins
    # Sends the commands on login records, through the gem `redis`.
    class Server
      # Longer than a proxy waits for a leader, so that a failover is a delay and no error.
      TIMEOUT_S = 10

      # Opens no connection yet.
      def self.at(url)
        # Every command may be sent twice, so it is repeated if a restarting proxy has closed the connection.
        connect = -> { Redis.new(url:, timeout: TIMEOUT_S, reconnect_attempts: 1) }
        connect.call
        new(connect)
      rescue ArgumentError, URI::Error
        # The parser's message can quote the token.
        raise ConfigurationError, "Holdfast's URL must have the form redis://:TOKEN@HOST:PORT.", cause: nil
      end

      def initialize(connect)
        @connect = connect
        @idle = []
        @mutex = Mutex.new
      end

      def create(records)
        logins, others = records.partition(&:state)
        logins.each { |record| call_with_option(create_command(record), record.state.upcase) }
        call_all(others.map { |record| create_command(record) }) if others.any?
      end

      # Whether all the records exist. Each check has a key, a user, and a new TTL or nil.
      def check(checks)
        call_all(checks.map { |key, user, ttl_ms| ['SESSION.CHECK', key, user, *(['PX', ttl_ms] if ttl_ms)] }).all?(1)
      end

      def rename(key, new_key, user) = call('SESSION.RENAME', key, new_key, user) == 1
      def delete(key) = call('DEL', key) == 1
      def list(user, prefix) = call_with_option(['SESSION.LIST', user, 'PREFIX', prefix, 'WITHVALUES'], 'WITHSTATE')
      def set?(key) = call('EXISTS', key) == 1
      def set(key) = call('SET', key, '1')

      def delete_user(user, prefix, except = nil)
        call('SESSION.DELUSER', user, 'PREFIX', prefix, *(['EXCEPT', except] if except))
      end

      def inspect = "#<#{self.class}>"

      private

      def create_command(record)
        command = ['SESSION.CREATE', record.key, record.user, record.value, 'PX', record.ttl_ms]
        command.push('LIFETIME', record.lifetime_ms) if record.lifetime_ms
        command.push('LIMIT', record.limit, 'PREFIX', record.limit_prefix) if record.limit
        command.push('AGENT', record.agent) if record.agent.present?
        command
      end

      def call(*command) = with_client { |client| client.call(*command) }

      # A proxy of 0.10.0 refuses the option, and has then done nothing, so this repeats the command without it.
      def call_with_option(command, option)
        call(*command, option)
      rescue ServerError => e
        e.message.include?('ERR syntax error') ? call(*command) : raise
      end

      # Takes one round trip.
      def call_all(commands)
        return [call(*commands.first)] if commands.one?

        with_client { |client| client.pipelined { |pipeline| commands.each { |command| pipeline.call(*command) } } }
      end

      # A client serves one thread at a time, so there are as many as requests have used at once.
      def with_client
        client = @mutex.synchronize { @idle.pop } || @connect.call
        yield client
      rescue StandardError => e
        # A cluster client lets some errors of its own libraries through.
        raise explained(e), cause: nil
      ensure
        @mutex.synchronize { @idle.push(client) } if client
      end

      def explained(error)
        case error.message
        when /WRONGPASS|NOAUTH/
          ConfigurationError.new('Holdfast refused the token. Create one with `holdfast token create NAME ' \
                                 '--role app`, and put it into the URL: redis://:TOKEN@HOST:PORT.')
        when /NOPERM/
          ConfigurationError.new("Holdfast's token may not use the login records. It needs the role `app`, " \
                                 "and a scope that includes the URL's database and the configured prefix.")
        when /unknown command/i
          ConfigurationError.new('The server does not know SESSION.CREATE and SESSION.CHECK. Point the URL at ' \
                                 'Holdfast, and upgrade its nodes and proxies to 0.10.0 or later.')
        else
          ServerError.new("#{summary(error)} (#{error.class}: #{error.message.gsub(%r{//[^/@\s]*@}, '//')})")
        end
      end

      def summary(error)
        return 'Holdfast failed a command on a login record.' if error.is_a?(Redis::CommandError)

        'Holdfast cannot be reached. Check the URL, and that its proxy is running.'
      end
    end
  end
end
