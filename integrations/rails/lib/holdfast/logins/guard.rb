# frozen_string_literal: true

module Holdfast
  module Logins
    # The login of one scope in one request. A controller gets it from `holdfast_logins`.
    #
    # `@login` is in the session. `@suspended` has left the session but keeps its records, as an administrator's login
    # may during an impersonation. `@ended` was admitted, and then found to be gone. `@impersonation` is the
    # one with which the request began.
    class Guard
      RECENT_S = 600

      def self.of(env, name) = Guards.of(env)[name]

      def initialize(request, scope, guards)
        @request = request
        @scope = scope
        @guards = guards
        @records = scope.records
        @state = SessionState.new(request, scope)
        @remember_for = {}
      end

      # The user's devices, oldest first.
      def devices = own_devices.list

      # Returns false if the user has no such device.
      def end_device(id)
        require_recent
        own_devices.end_one(id)
      end

      # Also ends all copies of this device's cookies. Returns the number of other devices.
      def end_other_devices(reason: 'other-device')
        require_recent
        own_devices.end_others(reason)
      end

      # Allows ending devices for ten minutes. Call it after checking the user's password.
      def confirm = keep(login.confirmed)

      # Call it before the login of a program that returns its cookies. The limit on devices does not count it.
      def mark_as_machine
        @is_machine = true
        nil
      end

      # Records a login, by default that of the user whom the application has just put into the session.
      # `authenticated` says that this request has verified that user's credentials, so it is no impersonation.
      def start(user = nil, remember_for: nil, authenticated: false)
        raise @guards.failure if failed?

        failing do
          account = user || @scope.account_in(session)
          raise ConfigurationError, "Set session[:#{@scope.session_keys.first}] before calling start." unless account

          id = @scope.id_of(account)
          @scope.verify_tenant(account)
          @remember_for[id] = remember_for if remember_for
          idle = [@state.idle, @remember_for[id].to_i].max
          @state.notice_reset if @login
          keep(authenticated ? start_authenticated(account, id, idle) : start_without_proof(account, id, idle))
          @state.write_cookie(@login) if @remember_for[id]
          drop_way_back(@login)
          nil
        end
      end

      # Logs in a user whose "remember me" cookie the application has verified. Returns false if the device has ended.
      def resume(user)
        return false if failed?

        @is_resumed = true
        return true if user?(user) && @scope.logged_in?(session)

        unless check(@state.read_cookie(id_of(user)))
          # The session is a guest's, and may hold the CSRF token of a form that is half rendered.
          @state.delete_cookies
          return false
        end
        @scope.resume(session, user)
        @state.write_cookie(@login) if @login.secrets.any?
        true
      end

      # Ends this device's login at once. Otherwise that happens after a request that removes it from the session.
      def log_out = finish('logout')

      # The remaining public methods are for the gem's hooks, and for the other scopes' guards.

      attr_reader :scope

      def current = @login
      def admitted = @login || @suspended || @ended
      def failed? = !@guards.failure.nil?
      def refused? = @is_refused
      def resumed? = @is_resumed
      def user?(user) = !@login.nil? && @login.user == id_of(user)
      def drop_empty_session = @state.drop_if_empty
      def inspect = "#<#{self.class} #{@scope.name}>"

      def check_once
        return if @is_checked

        @is_checked = true
        # This loads the session, whose errors are not the gem's to handle.
        return unless @scope.logged_in?(session)

        id = failing { @scope.user_in(session) }
        admit_id(id) if id
      end

      # Whether the session's login of this user is valid. Otherwise it is refused.
      def admit(user)
        id = id_of(user)
        return admit_id(id) unless other_tenant?(id.tenant)

        refuse
        false
      end

      # Whether this key of the session holds a hand-made login of another tenant than the selected one.
      def hide?(key) = !@login.nil? && @scope.read_by_application?(key) && other_tenant?(@scope.tenant)

      # The framework has rejected the session's user, as after a change of the password.
      def drop
        @login = nil
      end

      # Logs out for an impersonation or a return that follows in this request, and which decides about the records.
      def suspend
        @suspended = @login || @suspended
        @login = nil
        @state.delete
      end

      # Returns false if the login must not outlast the session.
      def remember(user, duration)
        @remember_for[id_of(user)] = duration
        return true unless user?(user)
        return false if @login.across_scopes?

        keep(failing { @records.prolong(@login, duration) })
        @state.write_cookie(@login)
        true
      end

      # Keeps the login whose record has moved to a new secret.
      def renew(renewed)
        keep(renewed)
        # A login from before the gem has had no TTL of its own.
        keep(failing { @records.prolong(@login, @scope.remember_for) }) if remembered?(@login)
        @state.write_cookie(@login) if @state.remembered?
      end

      # The records of this scope's login, and those that it requires in other scopes.
      def callers(login)
        login.required.flat_map { |name, other| @guards[name].scope.records.callers(other) } + @records.callers(login)
      end

      # A record on which the request depends has ended since its check.
      def refuse_running(refused = admitted)
        @ended = admitted
        log_refusal(refused)
        leave
      end

      # The rest of the request has no user.
      def leave
        @guards.end_impersonation(@scope.name, admitted)
        refuse
        @scope.forget_user(@request)
      end

      # A guest's account may be deleted just before or after the login that replaces it, which must not depend on it.
      def account_deleted(id)
        return finish('account-deleted') if @login&.user == id && !@login.impersonation?

        start(@newcomer, authenticated: true) if @newcomer && @login&.claims&.map(&:user) == [id, id_of(@newcomer)]
      end

      # Follows what the application has done to the session, as by `reset_session`.
      def follow_session
        return if @login.nil?

        if @scope.logged_in?(session)
          keep(@login) if session[@scope.field].nil? && @scope.user_in(session)&.id == @login.user.id
        elsif !remembered?(@login)
          @removal_reason = @scope.removal_reason
          suspend
        end
      end

      # Once an impersonation is over, no record would keep a deleted administrator from returning. The application
      # may keep his ID under any key of the session.
      def drop_way_back(present = (@login if @scope.logged_in?(session)))
        return if @impersonation.nil? || present&.impersonation?

        is_return = present ? @impersonation.include?(present) : @suspended && @guards.impersonator_stays?(@suspended)
        is_return ? @scope.forget_way_back(session) : @state.drop_noted
        @impersonation = nil
      end

      def end_suspended
        return if @suspended.nil? || @guards.require?(self, @suspended) || remembered?(@suspended)

        @records.finish(@suspended, reason_for(@suspended, @removal_reason || 'logout'))
      end

      protected

      # Whether this scope's part of another scope's impersonation exists.
      def exists?(required) = @login&.include?(required) || @records.check(required, @state.idle)

      # Lets the administrator return to a login that only an impersonation has kept.
      def keep_for_return(required)
        @suspended = required unless admitted
      end

      private

      def session = @request.session
      def login = @login || raise(@guards.failure || NotLoggedInError.new('The request has no login.'))
      def id_of(user) = failing { @scope.id_of(user) }
      def own_devices = @guards.devices(@scope, login.user)
      def client = Client.new(@request.user_agent, address)
      def remembered?(login) = !login.across_scopes? && @scope.remembered?(@request)
      def reason_for(login, usual) = @guards.impersonator_stays?(login) ? 'impersonation-end' : usual

      def address
        @request.remote_ip if Logins.settings.addresses?
      rescue ActionDispatch::RemoteIp::IpSpoofAttackError, ArgumentError
        nil
      end

      def start_authenticated(account, id, idle)
        earlier = @login || @suspended
        return repeat(earlier, id, idle).confirmed if earlier&.claims&.first&.user == id

        if earlier
          @records.finish(earlier, 'replaced')
          @state.delete_cookies unless @remember_for[id]
        end
        start_device(account, id, idle)
      end

      # The request may be anybody's who is logged in, so another user's login depends on theirs.
      def start_without_proof(account, id, idle)
        earlier = admitted
        return repeat(earlier, id, idle) if earlier&.up_to(id)

        required = @guards.impersonators(self, id)
        return start_beside(account, id, idle) if earlier.nil? && required.empty?

        @newcomer = account
        @records.impersonate(earlier, required, id, idle, client) { |login| @guards.unended(callers(login)) }
      rescue NotLoggedInError
        refuse_running(earlier || @guards.all.filter_map(&:admitted).first)
        raise
      end

      # A stolen cookie of another scope must not lead to a login that outlives a deletion, or may end devices.
      def start_beside(account, id, idle)
        callers = @guards.like(@scope).select(&:admitted).flat_map { |guard| guard.callers(guard.admitted) }
        started = start_device(account, id, idle, @guards.unended(callers))
        callers.any? ? started.unconfirmed : started
      end

      def start_device(account, id, idle, callers = [])
        @ended = nil
        @records.start(id, idle, client, limit: @scope.limit_of(account), machine: @is_machine, callers:)
      end

      def repeat(earlier, id, idle)
        kept = @records.prolong(@records.cut(earlier, earlier.up_to(id)), idle)
        earlier.equal?(@suspended) ? kept.unconfirmed : kept
      end

      def finish(reason)
        # If the login had already ended, then logging in again must not carry a running request past that deletion.
        @ended = @login if @login && !@records.finish(@login, reason_for(@login, reason))
        @login = nil
        @state.delete
        nil
      end

      def admit_id(id)
        return true if @login&.user == id || check(@state.read(id))

        refuse(@state.read(id))
        false
      end

      def check(claimed)
        checked = failing do
          own = @records.check(claimed, @state.idle, (address unless @state.required_elsewhere?))
          next own if own && @guards.met?(own) { |guard, required| guard.exists?(required) }

          @guards.end_impersonation(@scope.name, claimed)
          nil
        end
        checked ? keep(checked) : log_refusal(claimed)
        if checked&.impersonation?
          @impersonation = checked
          @state.note_contents
        end
        checked&.required&.each { |name, required| @guards[name].keep_for_return(required) }
        !checked.nil?
      end

      def other_tenant?(tenant)
        return false if @login.nil? || @login.user.tenant == tenant

        Rails.logger.info("Holdfast refused a login of #{@scope.name} #{@login.user}: the request has selected " \
                          "#{tenant ? "the tenant #{tenant}" : 'no tenant'}.")
        true
      end

      def keep(login)
        @login = login
        @suspended = nil
        @state.write(login)
        nil
      end

      def require_recent
        return if Time.now.to_i - login.claims.last.authenticated_at <= RECENT_S

        raise ReauthenticationRequiredError, "Confirm the user's password before ending devices."
      end

      def log_refusal(refused)
        subject = "Holdfast refused a login of #{@scope.name} #{refused.user}"
        return Rails.logger.info("#{subject}: its record was ended or has expired.") if refused.secrets.any?

        Rails.logger.warn("#{subject}: it has no secret, and the user has no transition record. It is older than " \
                          'the gem, or the application logged the user in without calling holdfast_logins.start.')
      end

      def refuse(refused = @login)
        @guards.timed_out << @scope.name if @scope.timed_out?(session)
        @state.empty(*('flash' if refused&.impersonation?))
        @is_refused = true
        @login = nil
      end

      # After an error, the request has no user, and its session is not saved, even if the application rescues it.
      def failing
        yield
      rescue StandardError => e
        @guards.failure = e
        @login = nil
        @state.discard
        @scope.forget_user(@request)
        raise
      end
    end
  end
end
